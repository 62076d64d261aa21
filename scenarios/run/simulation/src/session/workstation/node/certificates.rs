//! The certificates that kubeadm writes to `/etc/kubernetes/pki`.
//!
//! Models: kubernetes v1.36.2 cmd/kubeadm/app/phases/certs/certlist.go. All have the same key.
//!
//! Signing takes long and few runs read a certificate, so each is made when it is first read.

use std::net::IpAddr;
use std::sync::OnceLock;

use certificates::{Authority, Certificate, Hash, Terms};
use wavetank_engine::container::files::Content;
use wavetank_engine::objects::json;
use wavetank_engine::setup::Setup;

const CREATED: i64 = json::EPOCH_NS / 1_000_000_000;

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
/// The authorities: file, name, and the beginnings of the files that each has signed. The first that fits counts.
const AUTHORITIES: [(&str, &str, &[&str]); 3] = [
    ("etcd/ca", "etcd-ca", &["etcd/", "apiserver-etcd-"]),
    ("front-proxy-ca", "front-proxy-ca", &["front-proxy-"]),
    ("ca", "kubernetes", &[""]),
];

fn later(make: impl FnOnce() -> String + Send + 'static) -> Content {
    Content::later(|| make().into_bytes())
}

fn authority(number: usize) -> &'static Authority {
    static ALL: [OnceLock<Authority>; AUTHORITIES.len()] = [const { OnceLock::new() }; _];
    ALL[number].get_or_init(|| Authority::named(AUTHORITIES[number].1, CREATED))
}

/// The authority of the cluster.
pub(super) fn cluster() -> &'static Authority {
    authority(AUTHORITIES.len() - 1)
}

/// The file `ca.crt`.
pub(super) fn of_cluster() -> Content {
    later(|| cluster().certificate.to_pem())
}

fn key() -> String {
    cluster().key.to_pem(true)
}

/// The files of a control plane node, by their paths below the folder of certificates.
pub(super) fn of_control_plane(setup: &Setup, node: u32) -> Vec<(String, Content)> {
    let key = later(key);
    let mut files =
        vec![("sa.key".to_owned(), key.clone()), ("sa.pub".to_owned(), later(|| cluster().key.public().to_pem()))];
    let mut save = |file: &str, certificate: Content| {
        files.extend([(format!("{file}.crt"), certificate), (format!("{file}.key"), key.clone())]);
    };
    for (number, (file, ..)) in AUTHORITIES.iter().enumerate() {
        save(file, later(move || authority(number).certificate.to_pem()));
    }
    for (number, leaf) in LEAVES.iter().enumerate() {
        save(leaf.file, issue(setup, node, number, &[], CREATED));
    }
    files
}

/// A new certificate for a file such as `etcd/server`, with further names if it is a server's. `at`: [s since 1970]
pub fn issue_again(setup: &Setup, node: u32, file: &str, more_names: &[&str], at: i64) -> Content {
    let number = LEAVES.iter().position(|leaf| leaf.file == file).expect("kubeadm has such a certificate");
    issue(setup, node, number, more_names, at)
}

fn issue(setup: &Setup, node: u32, number: usize, more_names: &[&str], at: i64) -> Content {
    let Leaf { file, subject, usage, serves } = LEAVES[number];
    let name = setup.nodes.get(node as usize).map(|node| node.name.to_string()).unwrap_or_default();
    let address = if node == 0 { setup.address_of_server(0) } else { setup.node_ip(node) };

    let mut names = match subject {
        "" => format!("DNS:localhost,DNS:{name},IP:{address},IP:127.0.0.1,IP:::1"),
        _ if serves => format!(
            "DNS:{name},DNS:kubernetes,DNS:kubernetes.default,DNS:kubernetes.default.svc,\
             DNS:kubernetes.default.svc.cluster.local,IP:10.96.0.1,IP:{address}"
        ),
        _ => String::new(),
    };
    if serves && !subject.is_empty() && setup.like.is_some() && setup.api_servers > 1 {
        names += &format!(",IP:{}", setup.api_server_address().0);
    }
    for more in more_names {
        names.extend([if more.parse::<IpAddr>().is_ok() { ",IP:" } else { ",DNS:" }, more]);
    }

    let subject = if subject.is_empty() { format!("/CN={name}") } else { subject.to_owned() };
    later(move || authority(signer(file)).issue(&subject, usage, &names, number as u8 + 1, at).to_pem())
}

/// The same certificate for another year. `at`: [s since 1970]
pub fn renewed(old: &Certificate, file: &str, at: i64) -> Content {
    let Authority { key, certificate } = authority(signer(file));
    let serial = [&[1], &at.to_be_bytes()[..]].concat();
    let terms = Terms { serial, from: at, until: at + 365 * 86_400, extensions: old.extensions(), hash: Hash::Sha256 };
    Certificate::issue(&old.subject(), &old.public_key(), &certificate.subject(), key, terms).to_pem().into()
}

/// The file of the authority that signs a file; both without their ending.
pub fn authority_of(file: &str) -> &'static str {
    AUTHORITIES[signer(file)].0
}

fn signer(file: &str) -> usize {
    let signs = |(.., files): &(&str, &str, &[&str])| files.iter().any(|start| file.starts_with(start));
    AUTHORITIES.iter().position(signs).expect("the cluster's authority signs all others")
}

/// The files of a kubelet by their names in its folder `pki`.
///
/// Models: kubernetes v1.36.2 cmd/kubelet/app/server.go (InitializeTLS), pkg/kubelet/certificate/kubelet.go.
pub(super) fn of_kubelet(node: &str) -> [(&'static str, Content); 3] {
    let subject = format!("/O=system:nodes/CN=system:node:{node}");
    let node = node.to_owned();
    let client = move || cluster().issue(&subject, "clientAuth", "", 8, CREATED).to_pem() + key().as_str();
    let server = move || {
        let own = Authority::named(&format!("{node}-ca@{CREATED}"), CREATED);
        let server = own.issue(&format!("/CN={node}@{CREATED}"), "serverAuth", &format!("DNS:{node}"), 2, CREATED);
        server.to_pem() + own.certificate.to_pem().as_str()
    };
    [("kubelet-client-current.pem", later(client)), ("kubelet.crt", later(server)), ("kubelet.key", later(key))]
}
