//! Carries out what the script has planned, at the same point among the events as the replay of the recording does.

use script::Plans;
use simulation::session::Nanos;
use simulation::transcript::Kind;

use super::Live;

impl Live {
    /// Takes over the plans that the script has left.
    pub fn set_plans(&mut self, plans: Option<Plans>) {
        self.plans = plans;
    }

    /// Whether a planned closure has stopped with an error.
    pub fn has_failed_plan(&self) -> bool {
        self.has_failed_plan
    }

    /// The virtual time of the next plan, which must not be passed.
    pub(super) fn next_plan(&self) -> Nanos {
        self.plans.as_ref().and_then(Plans::next_at).unwrap_or(Nanos::MAX)
    }

    /// Handles the events up to `until`, or up to the next plan and then that plan.
    pub(super) fn run_towards(&mut self, until: Nanos) {
        self.session.run_until(until.min(self.next_plan()));
        self.run_due_plans();
    }

    /// All events of this instant must have been handled.
    pub(super) fn run_due_plans(&mut self) {
        while self.next_plan() <= self.session.now() {
            let began = self.session.now();
            self.record_instant();

            let Some(plans) = &mut self.plans else { return };
            let acted = plans.run_due(&mut self.session);

            // The simulator's own lines are mostly assumptions, which are printed once for the whole session.
            let print = self.warnings.print;
            acted.transcript.entries().filter(|it| it.kind != Kind::Simulator).for_each(|it| print(&it.text));
            acted.assumptions.into_iter().for_each(|assumption| self.warnings.add(assumption));
            if let Some(error) = acted.error {
                print(&error.render(false));
                self.has_failed_plan = true;
            }

            let now = self.session.now();
            self.session.run_until(now);
            self.record_instant();
            // Otherwise the cluster would stand still for as long as the closure has waited.
            if now > began {
                self.pace.moved(now);
            }
        }
    }

    fn record_instant(&mut self) {
        if let Some(recording) = &mut self.recording {
            recording.run_until(self.session.now());
        }
    }
}

#[cfg(test)]
mod tests {
    use inputs::files::UserFiles;
    use script::{Options, Script, Unwatched};

    use super::*;
    use crate::Speed;

    fn script(plans: &str) -> Script {
        Script { name: "a.rhai".into(), folder: ".".into(), text: format!("cluster(#{{ nodes: 2 }});\n{plans}") }
    }

    fn served(plans: &str) -> Live {
        let (run, plans) =
            script::run_keeping_plans(&UserFiles::real(), &script(plans), &Options::default(), Box::new(Unwatched));
        assert!(run.reports.is_empty() && run.notices.skipped.is_empty(), "{}", run.transcript.text());

        let mut live = Live::new(run, Speed::Max, None).unwrap();
        live.set_plans(plans);
        live
    }

    #[test]
    fn plans_happen_as_in_a_script_that_goes_on() {
        for plans in [
            r#"at("0s", || crash("node/worker-1"));"#,
            r#"during("5s", "20s", || crash("kube-scheduler"));"#,
            r#"during("0s", "20s", || crash("node/worker-1")); run_for("1s");"#,
            r#"const NAME = "etcd-0"; fn hit() { crash(global::NAME) } at("5s", || hit());"#,
            r#"let name = "a"; at("5s", || { kubectl(`create ns ${name}`); at("+9s", || crash("etcd-0")); });"#,
        ] {
            let mut stepped = served(plans);
            stepped.control("step 1m").unwrap();
            let mut paced = served(plans);
            while paced.session.now() < stepped.session.now() {
                paced.advance();
            }

            for live in [stepped, paced] {
                let longer = script(&format!("{plans} run_until(\"{}ns\");", live.session.now()));
                let run = script::run(&longer, &Options::default(), Box::new(Unwatched));
                assert_eq!(live.session.statistics(), run.session.unwrap().statistics(), "{plans}");
            }
        }
    }

    #[test]
    fn an_error_in_one_plan_leaves_the_others() {
        let mut live = served(r#"at("5s", || crash("node/none")); at("5s", || crash("node/worker-1"));"#);

        live.control("step 10s").unwrap();

        assert!(live.has_failed_plan());
        assert_eq!(live.session.world().powerless().count(), 1);
    }
}
