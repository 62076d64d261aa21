//! Whole pages.

use super::{Outcome, PageRun};
use crate::{Options, Run, Script, Unwatched, run};

pub(super) fn page(text: &str) -> Run {
    let script = Script { name: "lab.md".into(), folder: "no-such-folder".into(), text: text.into() };
    let run = run(&script, &Options::default(), Box::new(Unwatched));
    let reports: String = run.reports.iter().map(|report| report.render(false)).collect();
    assert!(run.exit_code() == 0, "{reports}{}", run.transcript.text());
    run
}

pub(super) fn outcomes(run: &Run) -> Vec<&Outcome> {
    run.page.iter().flat_map(|page: &PageRun| page.outcomes.values()).collect()
}

#[test]
fn a_page_is_one_session_at_one_cluster() {
    let run = page(
        "```sh\nNODE=$(kubectl get nodes -o name | head -1)\n```\n\n\
         ```sh\nkubectl cordon $NODE\n```\n\n\
         ```sh\ncat > pod.yaml <<EOF\napiVersion: v1\nkind: Pod\nmetadata: {name: web}\n\
         spec: {containers: [{name: web, image: nginx}]}\nEOF\nkubectl apply -f pod.yaml\n```\n\n\
         <!-- wavetank: expect: get(\"pod\", \"web\").ready -->\n",
    );
    let codes: Vec<Option<i32>> = outcomes(&run).iter().map(|outcome| outcome.exit).collect();
    assert_eq!((codes, run.checks.passed), (vec![Some(0); 4], 1), "{}", run.transcript.text());
    assert_eq!(outcomes(&run)[1].stdout, "node/kind-control-plane cordoned\n");
}

#[test]
fn commands_go_to_the_container_until_the_next_kubectl() {
    let run = page(
        "```sh\nkubectl run web --image=nginx\n```\n\n```sh\nkubectl exec -it web -- bash\n```\n\n\
         ```console\nroot@web:/# cd /usr/share/nginx/html\nroot@web:/# ls\n```\n\n```sh\nkubectl get pods -o name\n```\n",
    );
    let printed: Vec<&str> = outcomes(&run).iter().map(|outcome| outcome.stdout.as_str()).collect();
    assert_eq!(printed[3..], ["50x.html  index.html\n", "pod/web\n"], "{}", run.transcript.text());
}

#[test]
fn a_watch_goes_on_beside_the_page_until_the_next_heading() {
    let run = page(
        "# One\n\n```sh\nkubectl get pods -w\nkubectl run web --image=nginx\n```\n\n# Two\n\n\
         ```sh\nkubectl run other --image=nginx\n```\n",
    );
    let watch = outcomes(&run)[0];
    assert_eq!(watch.exit, None);
    assert!(watch.stdout.contains("web") && !watch.stdout.contains("other"), "{}", watch.stdout);
}

#[test]
fn names_of_the_author_and_placeholders_become_those_of_the_run() {
    let run = page(
        "```console\n$ kubectl create deployment web --image=nginx\n$ kubectl get pods\n\
         NAME                   READY   STATUS    RESTARTS   AGE\n\
         web-5d8c6b7f9c-x2x4z   1/1     Running   0          5s\n\
         $ kubectl describe pod web-5d8c6b7f9c-x2x4z\n$ kubectl logs <pod-name>\n```\n",
    );
    let codes: Vec<Option<i32>> = outcomes(&run).iter().map(|outcome| outcome.exit).collect();
    assert_eq!(codes, vec![Some(0); 4], "{}", run.transcript.text());
}

#[test]
fn programs_that_are_not_there_are_named_and_the_page_goes_on() {
    let run =
        page("```sh\nhelm list\nkubectl get pods\n```\n\n<!-- wavetank: skip: too slow -->\n```sh\nsleep 9\n```\n");
    let skipped: Vec<Option<&str>> = outcomes(&run).iter().map(|outcome| outcome.skipped.as_deref()).collect();
    assert_eq!(skipped, [Some("`helm` is not simulated"), None, Some("too slow")]);
}
