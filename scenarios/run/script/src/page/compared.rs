//! The outputs that a page shows, beside those of its run.

use std::collections::BTreeMap;

use page::{Comparison, Generated, compare};

use super::PageRun;

impl PageRun {
    /// The result for each command below which the page shows an output that the run has too, by the command's number.
    pub fn comparisons(&self) -> BTreeMap<usize, Comparison> {
        let mut comparisons = self.compare_outputs(&self.list_generated());
        for comparison in comparisons.values_mut() {
            if let Comparison::Differs { first: (_, printed), .. } = comparison {
                *printed = self.mask.hide(printed);
            }
        }
        comparisons
    }

    /// The commands whose shown outputs pass only if they come from another cluster with the same names of nodes.
    pub fn list_excused_placements(&self) -> Vec<usize> {
        let mut generated = self.list_generated();
        let mut excused = self.compare_outputs(&generated);
        excused.retain(|_, result| *result == Comparison::SameButGenerated);
        if !excused.is_empty() {
            generated.compares_all_nodes = true;
            let strict = self.compare_outputs(&generated);
            excused.retain(|number, _| matches!(strict[number], Comparison::Differs { .. }));
        }
        excused.into_keys().collect()
    }

    fn compare_outputs(&self, generated: &Generated) -> BTreeMap<usize, Comparison> {
        let compared = |(number, command): (usize, &page::Command)| {
            let shown = command.shown.as_ref().filter(|_| self.has_whole_output(number, command))?;
            let outcome = self.outcomes.get(&number)?;
            let with = |printed: &str| compare(&shown.text, printed, &command.text, generated);
            let is_right = |result: &Comparison| !matches!(result, Comparison::Differs { .. });
            let own = with(outcome.as_printed());
            if is_right(&own) {
                return Some((number, own));
            }
            // The output of a block may stand below its last command, and binary output as it was printed.
            let outputs = (shown.commands > 1).then(|| self.outputs_of_block(number, shown.commands));
            let block = outputs.as_ref().map(|outputs| outputs.concat());
            let of_block = block.as_deref().map(with);
            let updated = outputs.map(|outputs| page::as_one_block(&outputs));
            let as_updated = updated.as_deref().map(with);
            let raw = outcome.stdout.contains('\0').then(|| with(&outcome.stdout));
            // `(hidden)` shifts the cells behind it, and a row with an empty cell is read by their places.
            let masked = outcome.unmasked.is_some().then(|| with(&outcome.output));
            let right = of_block.iter().chain(&as_updated).cloned().chain(raw).chain(masked).find(is_right);

            // The form that the page has agrees with it for longer.
            let agreement = |result: &Comparison| match result {
                Comparison::Differs { first: (wanted, _), .. } if !wanted.is_empty() => shown.text.find(wanted),
                _ => Some(shown.text.len()),
            };
            let of_block = as_updated.into_iter().chain(of_block).max_by_key(agreement);

            let begins_as_block =
                [block, updated].iter().flatten().any(|it| it.lines().next() == shown.text.lines().next());
            Some((number, right.or(of_block.filter(|_| begins_as_block)).unwrap_or(own)))
        };
        self.page.commands().enumerate().filter_map(compared).collect()
    }

    /// What a command and those before it have printed, so many in all.
    fn outputs_of_block(&self, number: usize, commands: usize) -> Vec<&str> {
        let first = (number + 1).saturating_sub(commands);
        self.outcomes.range(first..=number).map(|(_, outcome)| outcome.as_printed()).collect()
    }
}
