//! The words of an answer: two lines for the trouble and its cause, and a table of the steps.

use go::humanize::{counted, with_commas};
use wavetank_reports::story::{self, Gauge, Story};
use wavetank_reports::table::cut;
use wavetank_reports::{Align, Table};

use crate::answer::{Answer, Outcome, Role, Row, Verdict};

/// The longest text of a step or an error. [characters]
const WIDEST: usize = 70;

impl Row {
    pub(crate) fn write_place(&self) -> String {
        format!("{}:{}", self.file, self.line)
    }

    fn write_text(&self) -> String {
        let others =
            if self.calls > 1 { format!(" and {}", counted(self.calls - 1, "more call")) } else { String::new() };
        format!("{}{others}", cut(&self.text, WIDEST))
    }

    fn write_name(&self) -> String {
        format!("{} ({})", self.write_text(), self.write_place())
    }

    fn find_size(&self) -> Option<u64> {
        self.without.as_ref()?.size()
    }
}

impl Answer {
    /// The answer together with the story of its trouble. If the subject `is_unwell` at the end of the run, what it
    /// waits for must stay among the first lines.
    pub fn write_text(&self, story: &Story, gauge: &Gauge, is_unwell: bool) -> String {
        let verdict = format!("{}.\n{}\n", self.trouble, self.write_verdict(gauge));
        let mut table = if self.steps.is_empty() { String::new() } else { format!("\n{}", self.write_table(gauge)) };
        table.extend(self.write_limit());
        let steps = story::text(story);

        let Some(chain) = story.waits.as_ref().filter(|_| is_unwell) else {
            // The reader has asked how a pod started or a rollout went, and the reruns have nothing to add.
            let is_aside = matches!(self.verdict, Verdict::NoStep { .. }) && story.headline.is_empty();
            let is_last = is_aside || self.verdict == Verdict::NoRecipe;
            return if is_last { format!("{steps}\n{verdict}{table}") } else { format!("{verdict}{table}\n{steps}") };
        };
        // A pair is not exact if the chain has only one end. One step of the pair has then only caused a similar
        // trouble, which is over.
        let is_exact = self.verdict == Verdict::Steps || gauge.counts_requests() || chain.list_ends().len() > 1;
        if self.has_cause() && is_exact {
            let brief = chain.write_briefly();
            let is_whole = brief.len() + 1 >= chain.list_all().len();
            let steps = if is_whole { story::text(&Story { waits: None, ..story.clone() }) } else { steps };
            format!("{verdict}{}\n\n{steps}{table}", brief.join("\n"))
        } else {
            format!("{steps}\n{verdict}{table}")
        }
    }

    /// The second line.
    pub fn write_verdict(&self, gauge: &Gauge) -> String {
        let mut verdict = self.write_finding(gauge);
        if self.has_cause() && !self.list_rows(Role::NotTried).is_empty() {
            verdict += " Not all steps were tested.";
        } else if self.has_cause() && self.steps.iter().any(|row| self.is_partial_cause(row)) {
            verdict += " The table has steps that explain a smaller part.";
        }
        verdict
    }

    /// Leaving out an innocent step changes a size by up to 15 %.
    fn is_partial_cause(&self, row: &Row) -> bool {
        let is_turn_of_cause =
            self.list_rows(Role::Cause).iter().any(|it| it.calls > 1 && it.write_place() == row.write_place());
        row.role == Role::NotProven
            && !is_turn_of_cause
            && row.find_size().zip(self.size).is_some_and(|(left, size)| left < size - size / 4)
    }

    fn write_finding(&self, gauge: &Gauge) -> String {
        let write = |size: Option<u64>| size.map_or("an unknown size".to_owned(), |size| gauge.write_size(size));
        let size = write(self.size);
        let causes = self.list_rows(Role::Cause);
        let write_left = |row: &Row| write(row.find_size());
        match (&self.verdict, &causes[..]) {
            (Verdict::Steps, [only]) => {
                format!("Cause: {}. Without it, {} instead of {size}.", only.write_name(), write_left(only))
            }
            (Verdict::Steps, _) => {
                let all = if causes.len() == 2 {
                    "Both steps are".to_owned()
                } else {
                    format!("{} steps are all", causes.len())
                };
                let each = causes
                    .iter()
                    .map(|row| format!("without {}, {} instead of {size}", row.write_name(), write_left(row)));
                format!("{all} needed: {}.", Vec::from_iter(each).join("; "))
            }
            (Verdict::Pair { without_both }, [first, second]) => {
                let is_enough = |row: &Row| row.find_size() >= self.size.map(|size| size - size / 4);
                let how = if is_enough(first) && is_enough(second) {
                    "Either of two steps is enough"
                } else {
                    "Two steps add up"
                };
                let [first, second] = [first, second].map(|row| row.write_name());
                format!(
                    "{how}: {first} and {second}. Without both, {} instead of {size}.",
                    gauge.write_size(*without_both)
                )
            }
            (Verdict::NoStep { without_all: Some(left) }, _) => {
                let left = gauge.write_size(*left);
                format!("{} Without all that make no difference alone, {left} instead of {size}.", self.write_no_step())
            }
            (Verdict::NoStep { .. } | Verdict::Pair { .. }, _) => self.write_no_step(),
            (Verdict::NotRepeated { reason }, _) => {
                format!("No step was tested: {reason}. The chain shows how the trouble began, not what made it large.")
            }
            (Verdict::NoRecipe, _) => {
                "No step was tested: the run's folder does not say how to repeat the run. Run the script again."
                    .to_owned()
            }
            (Verdict::TooLarge, _) => {
                let events = with_commas(self.events);
                format!("No step was tested: the run has {events} events, and a proof takes at least six such runs.")
            }
        }
    }

    fn write_no_step(&self) -> String {
        let has = |role: Role| self.steps.iter().any(|row| row.role == role);
        let why = if has(Role::TroubleIsRare) {
            ": few other seeds have the trouble. It may depend on chance, or the script may name a generated pod"
        } else if has(Role::DependsOnSeed) {
            ": the seeds disagree"
        } else if has(Role::NotTried) || self.untried_pairs > 0 {
            " within the limit on events"
        } else {
            ""
        };
        format!("No command or fault is proven to be the cause{why}.")
    }

    fn write_table(&self, gauge: &Gauge) -> Table {
        let mut table = Table::new([
            ("PLACE", Align::Left),
            ("STEP", Align::Left),
            ("WITHOUT IT", Align::Right),
            ("", Align::Left),
        ]);
        for row in &self.steps {
            let size = row.find_size().map_or(String::new(), |size| gauge.write_size(size));
            let remark =
                if self.is_partial_cause(row) { "a part, with this seed".to_owned() } else { write_remark(row) };
            table.row([row.write_place(), row.write_text(), size, remark]);
        }
        table
    }

    /// What the limit on events has excluded, and the flag that tries it.
    fn write_limit(&self) -> Option<String> {
        let steps = self.list_rows(Role::NotTried).len();
        let pairs = self.untried_pairs;
        let untried = match (steps, pairs) {
            _ if self.verdict == Verdict::TooLarge => "any step".to_owned(),
            (0, 0) => return None,
            (_, 0) => counted(steps, "step"),
            (0, _) => format!("{} of steps", counted(pairs, "pair")),
            _ => format!("{} and {}", counted(steps, "step"), counted(pairs, "pair")),
        };
        // Suggest a limit that is enough for the untried reruns, and for their confirmation with other seeds.
        let more = self.events.saturating_mul(2 * (steps + pairs) as u64 + 40);
        let enough = self.max_events.saturating_add(more).next_multiple_of(100_000);
        let limit = with_commas(self.max_events);
        Some(format!(
            "The limit of {limit} events did not allow testing {untried}. Raise it with --max-events {enough}.\n"
        ))
    }
}

fn write_remark(row: &Row) -> String {
    let remark = match (row.role, &row.without) {
        (Role::Cause, _) => "◀ cause",
        (Role::CreatesSubject, _) => "no cause: it creates the subject",
        (Role::PreparesCause, _) => "no cause: a later step needs it",
        (Role::AfterTrouble, _) => "after the trouble",
        (Role::DependsOnSeed, _) => "not so with other seeds",
        (Role::DependsOnPlacement, _) => "no cause: it only shifts pods to other nodes",
        (Role::TroubleIsRare, _) => "too few other seeds have the trouble",
        (Role::NotTried, None) => "not tried",
        (Role::NotTried, Some(_)) => "not tried with other seeds",
        (Role::NotProven, Some(Outcome::Failed(error))) => {
            return format!("proves nothing: the script fails ({})", cut(&script::words::one_line(error), WIDEST));
        }
        (Role::NotProven, Some(Outcome::EndedEarly)) => "proves nothing: the script ends early or skips a step",
        (Role::NotProven, Some(Outcome::TooLong)) => "proves nothing: the rerun takes too long",
        (Role::NotProven, _) => "",
    };
    remark.to_owned()
}
