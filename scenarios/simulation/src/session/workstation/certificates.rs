//! The certificates that kubeadm writes to `/etc/kubernetes/pki`.
//!
//! Models: kubernetes v1.36.2 cmd/kubeadm/app/phases/certs/certlist.go. All have the key of the cluster's authority,
//! which has signed them, too.

use certificates::Authority;
use wavetank_engine::container::Container;
use wavetank_engine::objects::json;
use wavetank_engine::setup::Setup;

use super::machine::put;

const FOLDER: &str = "/etc/kubernetes/pki";

/// A certificate: its file, subject and use.
struct Leaf {
    file: &'static str,
    /// Empty for the node's name.
    subject: &'static str,
    usage: &'static str,
    /// Whether it has the names of the node.
    serves: bool,
}

const fn leaf(file: &'static str, subject: &'static str, usage: &'static str, serves: bool) -> Leaf {
    Leaf { file, subject, usage, serves }
}

const LEAVES: [Leaf; 7] = [
    leaf("apiserver", "/CN=kube-apiserver", "serverAuth", true),
    leaf("apiserver-kubelet-client", "/O=kubeadm:cluster-admins/CN=kube-apiserver-kubelet-client", "clientAuth", false),
    leaf("apiserver-etcd-client", "/CN=kube-apiserver-etcd-client", "clientAuth", false),
    leaf("front-proxy-client", "/CN=front-proxy-client", "clientAuth", false),
    leaf("etcd/server", "", "serverAuth,clientAuth", true),
    leaf("etcd/peer", "", "serverAuth,clientAuth", true),
    leaf("etcd/healthcheck-client", "/CN=kube-etcd-healthcheck-client", "clientAuth", false),
];
/// Authorities besides the cluster's own.
const AUTHORITIES: [&str; 3] = ["ca", "front-proxy-ca", "etcd/ca"];

pub(super) fn write(machine: &mut Container, setup: &Setup) {
    let created = json::EPOCH_NS / 1_000_000_000;
    let authority = Authority::of_cluster(created);
    let (own, key) = (authority.certificate.to_pem(), authority.key.to_pem(true));
    let mut save = |file: &str, ending: &str, text: &str| {
        put(machine, &format!("{FOLDER}/{file}.{ending}"), text.as_bytes().to_vec());
    };
    for file in AUTHORITIES {
        save(file, "crt", &own);
        save(file, "key", &key);
    }
    save("sa", "key", &key);
    save("sa", "pub", &authority.key.public().to_pem());
    let node = setup.nodes.first().map(|node| node.name.to_string()).unwrap_or_default();
    let address = setup.api_server_address().0;
    let names = format!(
        "DNS:{node},DNS:kubernetes,DNS:kubernetes.default,DNS:kubernetes.default.svc,DNS:kubernetes.default.svc.cluster.local,\
         IP:10.96.0.1,IP:{address}"
    );
    let of_etcd = format!("DNS:localhost,DNS:{node},IP:{address},IP:127.0.0.1,IP:::1");
    for (number, leaf) in (1_u8..).zip(&LEAVES) {
        let (subject, names) = match leaf.subject {
            "" => (format!("/CN={node}"), of_etcd.as_str()),
            subject => (subject.to_owned(), if leaf.serves { names.as_str() } else { "" }),
        };
        save(leaf.file, "crt", &authority.issue(&subject, leaf.usage, names, number, created).to_pem());
        save(leaf.file, "key", &key);
    }
}
