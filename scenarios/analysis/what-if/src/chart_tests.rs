//! The time that the chart of an answer shows.

use wavetank_reports::series::Chart;

use crate::answer::Answer;
use crate::cluster::Settings;
use crate::remedy_tests::{ON_WEST, Quiet, opened, words};
use crate::verdict_tests::{cluster, deployment};

const SECOND: u64 = 1_000_000_000;

fn chart(question: &str) -> Chart {
    let folder = cluster(&[deployment("till", 1, "100m")], &ON_WEST, &[]);
    let cluster = opened(&folder, Settings::default());
    let asked = cluster.read(&words(question)).unwrap();
    let forks = cluster.start(&[1], &asked.question.files).unwrap();
    Answer::of(&asked, &forks, &Quiet).unwrap().chart.unwrap()
}

#[test]
fn a_chart_ends_soon_after_the_recovery() {
    let chart = chart("drain west");
    let available = chart.panels[0].lines.iter().find(|line| line.statistic == "available").unwrap();
    let last_shown = available.points.iter().rfind(|point| point.at < chart.end).unwrap();

    assert!(chart.end - chart.start < 30 * SECOND, "{chart:?}");
    assert_eq!(last_shown.value, Some(1));
    assert!(available.points.iter().any(|point| point.value == Some(0)), "{available:?}");
}

#[test]
fn a_chart_shows_an_outage_that_does_not_end_until_the_end_of_the_run() {
    let chart = chart("drain all");
    assert!(chart.end - chart.start > 300 * SECOND, "{chart:?}");
    assert_eq!(chart.panels[0].lines[0].points.last().unwrap().at, chart.end);
}
