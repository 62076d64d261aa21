//! The settings of the load balancer in front of several API servers.
//!
//! Models: HAProxy 2.6, the keywords of a backend and of its servers.

use crate::settings::row::Form::{OneOf, Time, Whole};
use crate::settings::row::{Component, MAX, Row, row};

pub(crate) static HAPROXY: Component = Component { name: "haproxy", aliases_in: "", rows: ROWS, rules: &[] };

/// More frequent checks would be most of the events of an outage. [s]
const SHORTEST_INTERVAL: f64 = 0.1;
/// HAProxy counts in milliseconds, and takes 0 for no timeout. [s]
const SHORTEST_TIMEOUT: f64 = 0.001;

const ROWS: &[Row] = &[
    row(
        "check-uri",
        OneOf(&["/readyz", "/healthz", "/livez"]),
        ["/readyz", "/healthz"],
        "the path of the health checks. Only a cluster with several API servers has this load balancer",
        |setup, it| setup.flags.balancer.path = it.text.into(),
    ),
    row("inter", Time, ["10s", "2s"], "the time from the end of a server's check to its next", |setup, it| {
        setup.flags.balancer.inter = it.time()
    })
    .simulated_from(SHORTEST_INTERVAL),
    row("downinter", Time, ["5s", "2s"], "the same while a server is down and fails its checks", |setup, it| {
        setup.flags.balancer.downinter = it.time()
    })
    .simulated_from(SHORTEST_INTERVAL),
    row(
        "rise",
        Whole,
        ["2", "1"],
        "how many checks in a row a server must pass to get connections again",
        |setup, it| setup.flags.balancer.rise = it.count(),
    )
    .accepted(1.0, MAX),
    row(
        "fall",
        Whole,
        ["2", "3"],
        "after how many failed checks in a row a server gets no new connections",
        |setup, it| setup.flags.balancer.fall = it.count(),
    )
    .accepted(1.0, MAX),
    row(
        "timeout-connect",
        Time,
        ["5s", "2s"],
        "how long the balancer waits for a server to accept a connection. A check waits at most `inter`",
        |setup, it| setup.flags.balancer.connect_timeout = it.time(),
    )
    .simulated_from(SHORTEST_TIMEOUT),
    row("timeout-check", Time, ["10s", "5s"], "how long a connected check waits for its answer", |setup, it| {
        setup.flags.balancer.check_timeout = it.time()
    })
    .simulated_from(SHORTEST_TIMEOUT),
    row(
        "retries",
        Whole,
        ["1", "3"],
        "how often the balancer tries again to connect a client, each time with the next server",
        |setup, it| setup.flags.balancer.retries = it.count(),
    )
    .accepted(0.0, MAX)
    .simulated_to(100.0),
];
