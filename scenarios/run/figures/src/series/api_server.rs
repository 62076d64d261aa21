//! The panels of what the API servers use: cores, memory, and the queues for seats.

use simulation::session::Session;
use simulation::session::sampler::ServerSample;
use wavetank_reports::series::{Hue, Limit, Panel, Point, Unit};

use super::{LENGTHS, View, WINDOWS, line, panel};

/// The panels; none if the servers have the default size and no request has waited.
pub(super) fn panels(session: &Session, view: &View) -> Vec<Panel> {
    let (world, Some(last)) = (session.world(), view.samples.last()) else { return Vec::new() };
    let is_sized = world.setup().api_server != Default::default();
    if !is_sized && !world.apiservers().iter().any(|server| server.metrics().strained) {
        return Vec::new();
    }
    // The view's own windows are long enough for quantiles, and hide a server that lives for seconds.
    let fits = |length: &u64| length.is_multiple_of(view.interval) && last.end.div_ceil(*length) <= 2 * WINDOWS;
    let windows = view.joined(LENGTHS.into_iter().find(fits).unwrap_or(view.interval));
    let points = |value: &dyn Fn(&ServerSample, u64) -> Option<u64>| -> Vec<Point> {
        let at = windows.iter().map(|it| (it.middle(), value(&it.sample.servers, it.end - it.start)));
        at.map(|(at, value)| Point { at, value }).collect()
    };
    let of = |name, title, detail, unit, value: fn(&ServerSample, u64) -> u64| {
        let points = points(&|all, length| Some(value(all, length)));
        panel(name, title, detail, unit, vec![line(("", Hue::Plain), "", false, points)])
    };
    let limited = |mut panel: Panel, limit: fn(&ServerSample) -> u64| {
        let peak = panel.lines.iter().flat_map(|line| line.values()).max().unwrap_or(0);
        let near = points(&|all, _| Some(limit(all)).filter(|limit| peak >= limit / 3));
        if near.windows(2).all(|pair| pair[0].value == pair[1].value) {
            let value = near.first().and_then(|point| point.value);
            panel.limits.extend(value.map(|value| Limit { label: "limit".to_owned(), value }));
        } else {
            panel.lines.push(line(("", Hue::Error), "limit", true, near));
        }
        panel
    };
    let cpu =
        of("apiserver_cpu", "API server: CPU", "cores of all servers", Unit::Thousandths, ServerSample::millicores);
    let memory = of("apiserver_memory", "API server: memory", "of the fullest", Unit::Bytes, |all, _| all.memory);
    let title = "API server: requests that wait for seats";
    let waiting = of("apiserver_waiting", title, "maximum", Unit::Count, |all, _| all.waiting);
    vec![limited(cpu, |all| all.cores), limited(memory, |all| all.memory_limit), waiting]
}
