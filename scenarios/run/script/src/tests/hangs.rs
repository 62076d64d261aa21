//! Clusters start, and commands return.

use super::transcript;

#[test]
fn clusters_of_installers_start_with_shuffled_ties() {
    for (like, ties) in [("kind", 1), ("kubeadm", 2), ("minikube", 3)] {
        let text =
            transcript(&format!(r#"cluster(#{{ like: "{like}", shuffle_ties: {ties} }}); kubectl("get nodes");"#));

        assert!(text.contains(" Ready "), "{text}");
    }
}

#[test]
fn service_calls_systemctl() {
    let text = transcript(
        r#"cluster(#{ nodes: 1 });
        shell("service kubelet stop; service kubelet status -l; echo code $?; service cron status; true");"#,
    );

    for line in ["Active: inactive (dead)", "code 3", "service cron status: this is not simulated"] {
        assert!(text.contains(line), "{text}");
    }
}

/// A program of the machine must not turn into a server of containers that has the same name.
#[test]
fn only_top_and_watch_keep_running_at_the_terminal() {
    let each = "timeout -s KILL 8 $p a b </dev/null &>/dev/null; [ $? = 137 ] && all=$all,${p##*/}";
    let command = format!("for p in /usr/local/bin/* /usr/sbin/*; do {each}; done; echo running$all.");

    let text = transcript(&format!(r#"cluster(#{{ nodes: 1 }}); shell("{command}");"#));

    assert!(text.contains("running,top,watch."), "{text}");
}
