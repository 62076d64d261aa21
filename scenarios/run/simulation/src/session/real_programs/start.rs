//! The start of a real program: it is launched if the user has named it, and else its recorded run is looked for.

use std::cmp::Reverse;
use std::sync::Arc;

use inputs::real_programs::{Answers, ApiState, Change, Command, Misfit, ProgramRun, Replay};
use wavetank_engine::assumption::AssumptionKind;
use wavetank_engine::client::Agent;
use wavetank_engine::container::Reply;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::objects::Kind;
use wavetank_engine::trace::{Note, What};

use super::live::Live;
use super::{CALLERS, MILLISECOND, NUMBERS, Running, Source, Started};
use crate::commands::{describe, write_as_typed};
use crate::session::workstation::Invocation;
use crate::session::{CallId, Session};

impl Session {
    /// `request` is the number of the request with which the reader's machine has started the program.
    pub(in crate::session) fn start_real_program(
        &mut self,
        request: u64,
        name: &str,
        arguments: &[String],
        Invocation { stdin, env, cwd, typed: typed_words }: Invocation,
    ) {
        let mut hosts = self.expect_hosts();
        let files = hosts.program_files(&cwd);
        let typed = hosts.typed_command(request);
        let has_input = stdin.is_some() || hosts.machine().has_own_input(request);

        let context = files.context(&env);
        if let Some(user) = context.user {
            let assumption = AssumptionKind::ProgramFeature.about(format!("`{name}`"));
            self.world.report_assumption(assumption.subject(user).detail("be the administrator"));
        }

        let command = Command {
            program: name.to_owned(),
            arguments: arguments.to_vec(),
            folder: files.relative(&files.folder),
            variables: files.exported(&env),
            namespace: context.namespace,
            has_input,
        };
        let key = self.take_program_key();
        let agent = Agent::real_program(self.real_programs.started);
        let arguments = write_as_typed(&describe(name, arguments), arguments, &typed_words);
        let shown = Command { arguments, ..command.clone() };
        let what = What::Command { line: shown.line().into(), command: Arc::new(describe(name, &shown.arguments)) };
        let record = self.world.note(RecordId(0), Note::new(agent, what));
        self.world.cut_traffic_results();

        let at = self.world.now();
        let answers = Answers::default();
        let process = Started { key, request, typed, command, files, agent, record, at, answers, uses_cluster: false };
        let source = match self.source_for(&process) {
            Ok(source) => source,
            Err(misfit) => return self.refuse_program(&process, &misfit),
        };
        self.real_programs.running.insert(key, Running { process, source });
        self.timers.insert((at, CALLERS, key));

        if let Some(whole) = stdin {
            self.feed_real_program(request, Some(&whole));
            self.feed_real_program(request, None);
        } else if has_input {
            self.reply_to_machine(request, Reply::Listens);
        }
    }

    /// The first of the numbers for the requests of a program that starts.
    pub(in crate::session) fn take_program_key(&mut self) -> CallId {
        self.real_programs.started += 1;
        NUMBERS.start + (CallId::from(self.real_programs.started) << 32)
    }

    fn source_for(&mut self, process: &Started) -> Result<Source, Misfit> {
        let definitions = self.world.objects(Kind::CRD).iter().map(|it| it.meta().name.to_string()).collect();
        let api = ApiState { answers: self.world.has_answering_api_server(), definitions };
        let wanted = ProgramRun {
            command: process.command.clone(),
            seed: self.world.setup().seed.0,
            start_ms: self.now() / MILLISECOND,
            earlier_writers: self.real_programs.writers.len() as u32,
            ..ProgramRun::default()
        };

        match self.files().recorder().filter(|recorder| recorder.programs.contains(&wanted.command.program)) {
            Some(recorder) => Ok(Source::Live(Live::launch(recorder, process, wanted, api)?.into())),
            None => Ok(Source::Replay(Replay::new(self.recorded_run(process, &wanted, &api)?).into())),
        }
    }

    /// Of the runs of the same command line that fit, the one that was recorded in the most similar situation.
    fn recorded_run(
        &mut self,
        process: &Started,
        wanted: &ProgramRun,
        api: &ApiState,
    ) -> Result<Arc<ProgramRun>, Misfit> {
        let lacks_hidden_files = self.files().lacks_hidden_files;
        let programs = &mut self.real_programs;
        let command = &wanted.command;
        let distance = |place: usize, run: &ProgramRun| {
            let is_used = programs.used.contains(&place);
            let situation = (run.seed != wanted.seed, run.earlier_writers != wanted.earlier_writers);
            // A command that is typed once more repeats its latest run.
            (situation, is_used, run.start_ms != wanted.start_ms, is_used.then_some(Reverse(place)))
        };
        let fit = |run: &ProgramRun| {
            check_command(&run.command, command)?;
            process.files.check(&command.arguments, &run.files, lacks_hidden_files)?;
            run.api.as_ref().map_or(Ok(()), |recorded| check_api(recorded, api))
        };

        let runs = programs.recording.runs.iter().enumerate();
        let same =
            runs.filter(|(_, it)| it.command.program == command.program && it.command.arguments == command.arguments);
        let checked = same.map(|(place, run)| (place, run, fit(run)));
        let best = checked.min_by_key(|(place, run, fit)| (fit.is_err(), distance(*place, run)));

        let (place, run, fit) = best.ok_or(Misfit::Command)?;
        programs.used.insert(place);
        fit.map(|()| run.clone())
    }
}

fn check_command(recorded: &Command, now: &Command) -> Result<(), Misfit> {
    let mut names = recorded.variables.keys().chain(now.variables.keys());
    if let Some(name) = names.find(|name| recorded.variables.get(*name) != now.variables.get(*name)) {
        Err(Misfit::Setting(format!("value of ${name}")))
    } else if recorded.folder != now.folder {
        Err(Misfit::Setting("working directory".to_owned()))
    } else if recorded.namespace != now.namespace {
        Err(Misfit::Setting("namespace in the kubeconfig".to_owned()))
    } else if recorded.has_input != now.has_input {
        Err(Misfit::Input)
    } else {
        Ok(())
    }
}

fn check_api(recorded: &ApiState, now: &ApiState) -> Result<(), Misfit> {
    if recorded.answers != now.answers {
        return Err(Misfit::Setting("state of the API server".to_owned()));
    }

    let Some(name) = recorded.definitions.symmetric_difference(&now.definitions).next() else { return Ok(()) };
    let change = if now.definitions.contains(name) { Change::New } else { Change::Missing };
    Err(Misfit::Object(format!("customresourcedefinitions/{name}"), change))
}
