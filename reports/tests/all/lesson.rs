//! Subtitles of runs of which the chart knows only a part: a saved cluster, a trace without pods, a chosen period.

use kernel::Duration;
use trace_file::jsonl::{Header, Reader};
use wavetank_reports::drawing::{ChartData, Observer};
use wavetank_reports::series::read_csv;

const SECOND: u64 = 1_000_000_000;
const HEADER: &str = r#"{"wavetank_trace":2,"seed":1,"profile":"laptop","epoch":"2026-01-01T00:00:15Z",
    "etcd_members":1,"nodes":2,"node_names":["worker-1","worker-2"]}"#;
const POWER_LOSS: (u64, &str) = (
    1,
    r#""by":"script","what":"fault-began","fault":"node/worker-1 down",
    "targets":{"no-power":[{"node":"worker-1"}]},"names":["node/worker-1"]"#,
);

/// A run of 100 seconds with these records, each at a second, and these rows of `series.csv`.
fn run(records: &[(u64, &str)], rows: &str) -> ChartData {
    let header = Header::parse(HEADER).expect("a header");
    let setup = header.setup();
    let zero = header.zero();
    let mut reader = Reader::new(&setup, zero);
    let mut observer = Observer::new(&setup, zero, zero + Duration::from_nanos(100 * SECOND), &[]);
    for (number, (second, rest)) in records.iter().enumerate() {
        let line = format!(r#"{{"id":{},"t":{},"cause":0,{rest}}}"#, number + 1, second * SECOND);
        observer.take(&reader.record(&line).expect("a valid line").expect("a record"));
    }
    ChartData::new(observer, read_csv(&format!("seconds,quantity,subject,statistic,value,unit\n{rows}")))
}

#[test]
fn a_trace_without_pods_does_not_say_that_none_is_lost() {
    assert_eq!(run(&[POWER_LOSS], "").finding(None, None), "fault “node/worker-1 down”: still active");
}

#[test]
fn a_pod_of_a_saved_cluster_has_run_before_its_first_write() {
    let written = r#""by":"kube-apiserver","what":"committed","object":"Pod/default/old","revision":9,
        "change":"modified","phase":"Running","bound":true,"ready":false,"deleting":false,"failing":false,
        "node":"worker-1""#;
    let title = run(&[POWER_LOSS, (50, written)], "").finding(None, None);
    assert!(title.contains("pod/old: still not ready"), "{title}");
}

#[test]
fn a_period_within_a_fault_names_it() {
    let hang = r#""by":"script","what":"fault-began","fault":"kube-apiserver hangs",
        "targets":{"hang":[{"api-server":0}]},"names":["kube-apiserver"]"#;
    let data = run(&[(1, hang)], "");
    assert_eq!(data.finding(Some(20 * SECOND), Some(30 * SECOND)), "fault “kube-apiserver hangs”: still active");
}

#[test]
fn a_part_of_a_period_of_losses_has_losses_but_not_their_number() {
    let flow = r#""by":"traffic#1","what":"traffic","object":"Service/default/web","flow":"web""#;
    let loses = format!(r#"{flow},"step":"loses","why":"refused""#);
    let lost = format!(r#"{flow},"step":"lost","lost":{{"refused":400}},"lasted":{}"#, 40 * SECOND);
    let data = run(&[(10, &loses), (52, &lost)], "");
    assert_eq!(data.finding(None, None), "traffic/web: 400 requests lost (refused)");
    assert_eq!(data.finding(None, Some(15 * SECOND)), "traffic/web: an unknown number of requests lost");
    assert_eq!(data.finding(Some(30 * SECOND), None), "traffic/web: an unknown number of requests lost");
}

#[test]
fn a_period_may_begin_with_a_full_database() {
    let sizes = [(10, 1_u64 << 31), (20, 1 << 31), (30, 1 << 24)];
    let rows = sizes.map(|(second, size)| format!("{second},etcd_db_size,every member,size,{size},bytes\n")).concat();
    let data = run(&[], &format!("{rows}0,etcd_db_size,,quota,2147483648,bytes\n"));
    assert_eq!(data.finding(Some(5 * SECOND), None), "etcd: a database of up to 2 GiB");
}
