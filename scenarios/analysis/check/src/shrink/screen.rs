//! The answer of `shrink` as text, for one screen of a terminal.

use simulation::number::counted;
use verdict::text::{brief, host, names, what};
use verdict::{Effect, Reason, Subject};
use what_if::screen::{COLUMNS, LINES, wrap_text};

use super::experiment::Depth;
use super::harm::{Failure, Harm};
use super::{Conclusion, Cost, Limit, Shrinking};

/// Width of the column with the label of a row.
const INDENT: usize = 11;
/// Maximum number of lines of one paragraph, without `--details`.
const MAX_PARAGRAPH: usize = 3;
/// The twelfth part of a year, as the price lists of clouds count it.
const HOURS_PER_MONTH: f64 = 730.0;

/// What the text says besides the result of the search.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    pub cost: Option<&'a Cost>,
    /// The plain question that removes the same nodes.
    pub command: Option<&'a str>,
    /// For manifests: where the nodes come from. The nodes may be made up, so this is the first row.
    pub origin: Option<&'a str>,
    pub assumed: &'a [String],
    /// Whether nothing is left out.
    pub has_details: bool,
}

/// The lines so far.
struct Screen {
    lines: Vec<String>,
    has_details: bool,
}

impl Shrinking {
    pub fn write_text(&self, context: &Context<'_>) -> String {
        let Context { cost, command, origin, assumed, has_details } = *context;
        let mut screen = Screen { lines: Vec::new(), has_details };
        screen.add_paragraph("", 0, &format!("{} {}", self.describe_result(), self.coverage.line()));
        screen.lines.push(String::new());

        if let Some(origin) = origin {
            screen.add_row("nodes", origin);
        }
        self.add_plan(&mut screen, cost);
        if let Some(limit) = &self.limit {
            add_limit(&mut screen, limit);
        }
        self.add_gaps(&mut screen);
        self.add_remaining(&mut screen);
        if has_details && !self.tried.is_empty() {
            screen.add_row("tried", &self.describe_steps());
        }

        // The command and the heading of the assumptions are worth more than the last rows.
        screen.shorten_to(LINES - 7);
        if let Some(command) = command {
            screen.lines.extend([String::new(), "To simulate the removal:".to_owned(), format!("  {command}")]);
        }
        screen.add_assumed(assumed);
        screen.lines.join("\n") + "\n"
    }

    fn describe_result(&self) -> String {
        let pool = &self.pool;
        let today = counted(self.nodes_today, "node");
        let failures = if self.has_zones { "node or zone" } else { "node (there is no second zone)" };
        match (self.result, self.fewest_nodes) {
            (Conclusion::Shrink, Some(fewest)) => format!(
                "Shrink {pool} from {today} to {fewest}: the pods still fit, and nothing new is blocked or down in \
                 a drain, an upgrade, or the loss of any one {failures}."
            ),
            (Conclusion::NotJudged, Some(fewest)) => format!(
                "Not judged: {pool} could go from {today} to {fewest} for the workloads that ran, but the others may \
                 need that room."
            ),
            (Conclusion::NoRoomToday, _) => format!("Do not shrink {pool} ({today}): pods lack room already today."),
            (Conclusion::Keep, _) => format!(
                "Keep {pool} at {today}: with one node less, a pod would not run or move, or something new could be \
                 blocked or down in a single failure."
            ),
            (_, None) => format!("Not judged: no workload ran, so nothing shows how many nodes {pool} needs."),
        }
    }

    /// The nodes that go and stay, and the saving.
    fn add_plan(&self, screen: &mut Screen, cost: Option<&Cost>) {
        if self.removed.is_empty() {
            return;
        }
        screen.add_row("remove", &Vec::from_iter(self.removed.iter().map(|name| host(name))).join(", "));
        if self.left_by_zone.len() > 1 {
            let zones = self.left_by_zone.iter().map(|(zone, count)| format!("{count} in zone {zone}"));
            screen.add_row("left", &Vec::from_iter(zones).join(", "));
        }
        if let Some(cost) = cost {
            screen.add_row("saving", &describe_cost(cost));
        }
    }

    /// What the answer has no evidence for.
    fn add_gaps(&self, screen: &mut Screen) {
        let waiting = self.without_room.iter().map(|one| format!("{}: {}", one.who, brief(&one.reason)));
        screen.add_entries("waiting", waiting.collect());

        let is_waiting = |who: &Subject| self.without_room.iter().any(|one| one.who == *who);
        let unjudged = self.coverage.not_judged.iter().filter(|one| !is_waiting(&one.who));
        screen.add_entries("not judged", unjudged.map(ToString::to_string).collect());

        screen.add_entries("warning", self.warnings.iter().cloned().collect());

        let is_unjudged = |who: &Subject| self.coverage.not_judged.iter().any(|one| one.who == *who);
        let short = Vec::from_iter(self.short_before.iter().filter(|who| !is_waiting(who) && !is_unjudged(who)));
        if !short.is_empty() {
            let short = screen.list(short.iter().map(ToString::to_string).collect());
            screen.add_row("before", &format!("{short} lacked pods already; no room is kept for pods without a node"));
        }
    }

    /// What the size that was found does not prevent.
    fn add_remaining(&self, screen: &mut Screen) {
        let rows = [
            ("downtime", &self.remaining.during_removal),
            ("less room", &self.remaining.new_shortages),
            ("accepted", &self.remaining.accepted),
        ];
        for (label, harms) in rows {
            screen.add_entries(label, harms.iter().map(describe_harm).collect());
        }

        let as_today = &self.remaining.outages_as_today;
        if !as_today.is_empty() {
            let workloads = screen.list(as_today.iter().map(|harm| harm.finding.worst.who.to_string()).collect());
            screen.add_row("as today", &format!("at both sizes, a single failure causes an outage of {workloads}"));
        }
    }

    fn describe_steps(&self) -> String {
        let mut steps = Vec::new();
        for step in &self.tried {
            let result = if step.passes { "passes" } else { "fails" };
            let depth = if step.failures == Depth::All { "all failures" } else { "a sample" };
            steps.push(format!("{} {result} {depth}", step.nodes));
        }
        steps.join("; ")
    }
}

fn add_limit(screen: &mut Screen, limit: &Limit) {
    let (first, others) = limit.harms.split_first().expect("a harm has ruled the size out");
    let finding = &first.finding;
    let size = format!("with {} (without {})", counted(limit.nodes, "node"), host(&limit.without));
    let name = if first.rival.is_some() { "assumed" } else { finding.worst.name.as_str() };
    let cause = format!("[{name}; seed {}]", finding.seed);
    screen.add_row("limit", &format!("{size}, {} {cause}", describe_effect(first)));

    if let Some(reason) = find_reason(first) {
        screen.add_row("", &format!("reason: {reason}"));
    }
    if screen.has_details {
        screen.add_entries("", others.iter().map(describe_harm).collect());
    } else if !others.is_empty() {
        screen.add_row("", &format!("also harmed: {}", names(others.iter().map(Harm::name_subject))));
    }
}

fn describe_effect(harm: &Harm) -> String {
    let finding = &harm.finding.worst;
    let stops_drain = matches!(finding.effect, Effect::NotEvicted { .. });
    let when = match &harm.failure {
        Failure::Removal if finding.until_end && !stops_drain && !finding.loses_data() => {
            "even without a failure".to_owned()
        }
        Failure::Removal => "during the drains".to_owned(),
        Failure::Drain(node) => format!("if {} is drained", host(node)),
        Failure::Upgrade => "in an upgrade of the nodes".to_owned(),
        Failure::Node(node) => format!("if {} is lost", host(node)),
        Failure::Zone(zone) => format!("if zone {zone} is lost"),
    };
    match &harm.rival {
        Some(rival) => format!("{when}, {rival} could be the one that finds no room, and stay down"),
        None => format!("{when}, {}", what(&harm.finding)),
    }
}

fn find_reason(harm: &Harm) -> Option<&Reason> {
    let finding = &harm.finding.worst;
    match harm.rival {
        Some(_) => finding.reasons.iter().find(|reason| matches!(reason, Reason::NoRoom { .. })),
        None => finding.deciding_reason(),
    }
}

/// Describes a harm, with its main reason.
fn describe_harm(harm: &Harm) -> String {
    match find_reason(harm) {
        Some(reason) => format!("{}: {}", describe_effect(harm), brief(reason)),
        None => describe_effect(harm),
    }
}

fn describe_cost(cost: &Cost) -> String {
    let Cost { before, after, saving, types_without_price } = cost;
    let monthly = saving * HOURS_PER_MONTH;
    let mut text = format!("{saving:.3} per hour, {monthly:.0} per month (from {before:.3} to {after:.3} per hour)");
    if !types_without_price.is_empty() {
        let types = types_without_price.iter().map(|name| if name.is_empty() { "none" } else { name });
        text += &format!(", without the nodes of the types {}", names(types));
    }
    text
}

impl Screen {
    fn list(&self, all: Vec<String>) -> String {
        if self.has_details { all.join(", ") } else { names(all) }
    }

    fn add_row(&mut self, label: &str, text: &str) {
        self.add_paragraph(label, INDENT, text);
    }

    /// The first entry and the number of the others, or all of them.
    fn add_entries(&mut self, label: &str, entries: Vec<String>) {
        let Some((first, others)) = entries.split_first() else { return };
        self.add_row(label, first);
        if self.has_details {
            for entry in others {
                self.add_row("", entry);
            }
        } else if !others.is_empty() {
            self.add_row("", &format!("and {} more, which --details lists", others.len()));
        }
    }

    fn add_paragraph(&mut self, label: &str, indent: usize, text: &str) {
        // The mark of a cut needs two columns.
        let mut lines = wrap_text(text, COLUMNS - indent - 2);
        if !self.has_details && lines.len() > MAX_PARAGRAPH {
            lines.truncate(MAX_PARAGRAPH);
            lines[MAX_PARAGRAPH - 1] += " …";
        }
        for (number, line) in lines.iter().enumerate() {
            let label = if number == 0 { label } else { "" };
            self.lines.push(format!("{label:indent$}{line}"));
        }
    }

    fn shorten_to(&mut self, lines: usize) {
        if !self.has_details && self.lines.len() > lines {
            self.lines.truncate(lines - 1);
            self.add_row("", "and more, which --details lists");
        }
    }

    /// Adds as many assumptions as the screen has room for.
    fn add_assumed(&mut self, assumed: &[String]) {
        if self.lines.last().is_some_and(|line| !line.is_empty()) {
            self.lines.push(String::new());
        }
        self.lines.push("Assumed:".to_owned());
        for (number, text) in assumed.iter().enumerate() {
            let before = self.lines.len();
            self.add_paragraph("  -", 4, text);
            if !self.has_details && self.lines.len() >= LINES {
                self.lines.truncate(before);
                self.lines.push(format!("  and {} more, which --details lists", assumed.len() - number));
                return;
            }
        }
    }
}
