//! Marks generated names and addresses by their shape, for a caller that has only an account and no record of them.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/util/rand/rand.go (the letters of generated names).

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Regex;
use wavetank_reports::account::Account;

use crate::snapshot::masks::{compile, mark_groups};

/// A uid, an id, an address, the hash of a template or the minute of a CronJob's run, and five random letters. A long
/// name is cut before those letters, and loses the dash.
static GENERATED: LazyLock<Regex> = LazyLock::new(|| {
    compile(concat!(
        r"([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\b|\b([0-9a-f]{15,}|[0-9]{1,3}(?:\.[0-9]{1,3}){3})\b",
        r"|-([b-df-hj-np-tv-xz2-9]{5,15}|[0-9]{8})\b|\b[a-z0-9-]{58}([b-df-hj-np-tv-xz2-9]{5})\b"
    ))
});

/// The words in the names of workloads and Services, which are kept whatever their shape.
#[derive(Default)]
pub(super) struct KnownNames(BTreeSet<String>);

impl KnownNames {
    pub fn of(account: &Account) -> Self {
        let mut words = BTreeSet::new();
        let workloads = account.workloads.iter().filter(|it| it.rollout.last().is_some()).map(|it| &it.subject);
        for named in workloads.chain(account.services.iter().map(|service| &service.subject)) {
            words.extend(named.to_string().split(|c: char| !c.is_alphanumeric()).map(str::to_owned));
        }
        KnownNames(words)
    }

    pub fn mark_others(&self, text: &str) -> String {
        let is_kept = |value: &str| value.starts_with("127.") || value == "0.0.0.0" || self.0.contains(value);
        mark_groups(&GENERATED, text, &is_kept)
    }
}
