//! The settings of kube-scheduler.
//!
//! Models: kubernetes v1.36.2 cmd/kube-scheduler/app/options, pkg/scheduler/apis/config/validation.

use std::sync::Arc;

use wavetank_engine::kernel::Duration;
use wavetank_engine::protocol::scheduler::config::SchedulerConfiguration;
use wavetank_engine::setup::Setup;

use super::{DEADLINE_OUTLASTS_RETRY, LEASE_OUTLASTS_DEADLINE};
use crate::settings::row::Form::{Rate, Seconds, Switch, Time, Whole};
use crate::settings::row::{Component, Input, MAX, Row, Rule, row};

pub(crate) static SCHEDULER: Component = Component { name: "kube-scheduler", aliases_in: "", rows: ROWS, rules: RULES };

const ROWS: &[Row] = &[
    row(
        "kube-api-qps",
        Rate,
        ["50", "100"],
        "the requests per second that the scheduler may send. A negative number means no limit",
        |setup, it| configure(setup, |file| file.qps = it.count()),
    )
    .simulated_from(-MAX)
    .zero_is("5"),
    row(
        "kube-api-burst",
        Whole,
        ["100", "200"],
        "how many requests may be sent at once above that rate",
        |setup, it| configure(setup, |file| file.burst = it.count()),
    )
    .accepted(1.0, MAX),
    row(
        "leader-elect",
        Switch,
        ["true", "false"],
        "whether a replica must hold the Lease before it acts",
        |setup, it| configure(setup, |file| file.election.elects = it.is_on()),
    ),
    row(
        "leader-elect-lease-duration",
        Time,
        ["15s", "30s"],
        "how long other replicas wait after the last renewal before they take over",
        |setup, it| configure(setup, |file| file.election.lease = it.time()),
    )
    .accepted(1e-9, MAX)
    .simulated_from(1.0),
    row(
        "leader-elect-renew-deadline",
        Time,
        ["10s", "12s"],
        "how long the leader tries to renew its Lease before it exits",
        |setup, it| configure(setup, |file| file.election.renew_deadline = it.time()),
    )
    .accepted(0.0, MAX),
    row(
        "leader-elect-retry-period",
        Time,
        ["2s", "4s"],
        "the time between two attempts to take or renew the Lease",
        |setup, it| configure(setup, |file| file.election.retry = it.time()),
    )
    .accepted(1e-9, MAX)
    .simulated_from(0.01),
    row(
        "pod-max-in-unschedulable-pods-duration",
        Time,
        ["5m", "1m"],
        "the time after which an unschedulable pod is tried again although nothing has changed",
        |setup, it| setup.flags.max_unschedulable = it.time(),
    ),
    row(
        "podInitialBackoffSeconds",
        Seconds,
        ["1", "2"],
        "the first back-off of a pod that could not be scheduled",
        |setup, it| configure(setup, |file| file.initial_backoff = it.seconds()),
    )
    .only_field()
    .accepted(1.0, MAX),
    row("podMaxBackoffSeconds", Seconds, ["10", "5"], "the longest back-off of such a pod", |setup, it| {
        configure(setup, |file| file.max_backoff = it.seconds())
    })
    .only_field()
    .accepted(1.0, MAX),
    row(
        "percentageOfNodesToScore",
        Whole,
        ["0", "100"],
        "the percentage of nodes that must fit before the search ends. With 0, it depends on the size of the \
         cluster. For plugins and profiles, give a whole [configuration](control-plane.md#scheduler)",
        set_percentage,
    )
    .only_field()
    .accepted(0.0, 100.0),
];

const RULES: &[Rule] = &[
    LEASE_OUTLASTS_DEADLINE,
    DEADLINE_OUTLASTS_RETRY,
    Rule {
        first: "podMaxBackoffSeconds",
        words: "must be at least",
        second: "podInitialBackoffSeconds",
        holds: |longest, first| longest.count() >= first.count(),
    },
];

/// Changes the replicas of the default scheduler, which come before all other schedulers.
fn configure(setup: &mut Setup, change: impl Fn(&mut SchedulerConfiguration)) {
    for (_, scheduler) in (0..).zip(&mut setup.schedulers).take_while(|(place, it)| it.replica == *place) {
        change(Arc::make_mut(&mut scheduler.configuration));
    }
}

fn set_percentage(setup: &mut Setup, percentage: Input<'_>) {
    configure(setup, |file| {
        for profile in &mut file.profiles {
            profile.percentage_of_nodes_to_score = percentage.count();
        }
    });
}

/// The present value of a row that a rule names. It may come from a whole KubeSchedulerConfiguration.
pub(in crate::settings) fn read_scheduler(setup: &Setup, row: &str) -> Option<String> {
    let file = &setup.schedulers.first()?.configuration;
    let write = |time: Duration| go::time::format_duration(time.as_nanos());
    Some(match row {
        "leader-elect" => file.election.elects.to_string(),
        "leader-elect-lease-duration" => write(file.election.lease),
        "leader-elect-renew-deadline" => write(file.election.renew_deadline),
        "leader-elect-retry-period" => write(file.election.retry),
        "podInitialBackoffSeconds" => file.initial_backoff.as_secs_f64().to_string(),
        "podMaxBackoffSeconds" => file.max_backoff.as_secs_f64().to_string(),
        _ => return None,
    })
}
