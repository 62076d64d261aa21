//! The released paths of `wavetank`.

items!(wavetank::artifacts: Charts, Format, NoCharts, Output, Place, Source, TRACE, Written, check_folder, write);
items!(wavetank::charts: Drawings);
items!(wavetank::charts::request: Grouping, Picture, Request, Source, detail, kind, size, word);
items!(wavetank::cli: main);
items!(wavetank::explaining: Causes, Decisions, of_run, pod_name);
items!(wavetank::explore: Broken, Prepared, Search, Smallest, Stopped, prepare, search, shrink);
items!(wavetank::explore::report: Finding, json, text);
items!(wavetank::files:
    MISSING, bytes, bytes_in, decode, not_text, path_in, read, read_in, read_manifest_in, read_up_to,
);
items!(wavetank::image_file: from_script);
items!(wavetank::measures: of);
items!(wavetank::outcome: Blocked, Nodes, Outcome, Pending, WorkloadOutcome);
items!(wavetank::outcome::chart: of);
items!(wavetank::outcome::range: Range, Ranges, WorkloadRange);
items!(wavetank::outcome::text: of, ranges);
items!(wavetank::question: EXAMPLES, Question, common_folder, list, names_from, read, script);
items!(wavetank::resilience: FaultReport, Resilience, WorkloadReport, chart, report, text);
items!(wavetank::run_page: html);
items!(wavetank::saved_cluster: Placement, SETTLING, demands, read, take_over, zero);
items!(wavetank::scheduler_file: from_file, from_script);
items!(wavetank::script:
    Chart, Checks, DEFAULT_HORIZON, FailedCheck, Figure, Interrupt, Limits, Measured, Notices, Options, PAGE_HORIZON,
    PageRun, Parsed, Place, Problem, Report, Run, Script, Typed, Unwatched, Watcher, is_page, run,
);
items!(wavetank::script::convert: to_json, to_script);
items!(wavetank::script::duration: parse, text);
items!(wavetank::script::errors: Place, Problem, Report, Sources);
items!(wavetank::script::functions: Function, Group, Receiver, all);
items!(wavetank::script::hints: closest, did_you_mean);
items!(wavetank::script::interrupt: Interrupt);
items!(wavetank::script::limits: Limits, NAMES);
items!(wavetank::script::notices: FailedCommand, Ignored, Notices);
items!(wavetank::script::notices::failed: FailedCommand);
items!(wavetank::script::notices::ignored: Ignored, of);
items!(wavetank::script::object: Object, SHORTCUTS);
items!(wavetank::script::page: Outcome, PageRun, is_page);
items!(wavetank::script::reference: markdown);
items!(wavetank::script::words:
    CommandLine, Program, command_line, dedent, has_shell_syntax, one_line, split, stages, starts_with_program, undent,
);
items!(wavetank::series: chart);
items!(wavetank::serve: Live, ORDERS, Pace, Recording, Setting, Speed, options);
items!(wavetank::session:
    CallId, DiskSpeed, Exit, LoadFigures, LoadSpec, Machine, Nanos, Output, Overrides, PodSelector, Pods, ProcessId,
    Session, Signal, Start, Statistics, Stream, Time,
);
items!(wavetank::session::follower: About, Followed, Follower, Signal);
items!(wavetank::session::sampler: Leadership, MemberSample, Sample, Sampler);
items!(wavetank::session::saved: SavedFiles);
items!(wavetank::session::states: States);
items!(wavetank::session::traffic: LossWindow, summary);
items!(wavetank::session::workstation: Awaited, Desk, TerminalId, is_program);
items!(wavetank::session::workstation::project: Project, start_folder);
items!(wavetank::snapshot:
    Command, Difference, Exit, History, Made, ObjectHistories, Recorder, SETTLING, Snapshot, Stored, Subject, VERSION,
    difference, file, script_of,
);
items!(wavetank::spec: cluster, node, setup);
items!(wavetank::spec::keys:
    AUTOSCALER, CLUSTER, CONTROLLER, DEMAND, DISK, ETCD, GROUP, IMAGE, IMAGE_PROGRAM, KUBELET, KUBELET_CONFIGURATION,
    Key, LOAD, METRICS_SERVER, NODE, PLUGIN, PRESSURE, RULE, SCHEDULER, STORAGE, TRAFFIC, WATCH, WEBHOOK, reference,
    table,
);
items!(wavetank::stored: Stored);
items!(wavetank::swarm: Choice, Failure, LENGTH, Options, Outcome, Plan, Summary, run, run_kept);
items!(wavetank::swarm::cluster: Shape, draw, node);
items!(wavetank::swarm::draw: Draw);
items!(wavetank::swarm::faults: Fault);
items!(wavetank::swarm::invariants: Broken, Watcher);
items!(wavetank::swarm::invariants::sometimes: PATHS, Sometimes);
items!(wavetank::swarm::invariants::unseen: Unseen);
items!(wavetank::swarm::operations:);
items!(wavetank::swarm::plan: Action, Choice, Group, Kind, Plan, Step, kinds);
items!(wavetank::swarm::renewals: COMPARED);
items!(wavetank::swarm::report: Summary, failure, replay);
items!(wavetank::swarm::run: Failure, Outcome, RECOVERY_TIMEOUT, run, run_kept);
items!(wavetank::swarm::settled: wrong);
items!(wavetank::swarm::shrink: Shrunk, shrink);
items!(wavetank::swarm::workloads:);
items!(wavetank::sweep:);
items!(wavetank::sweep::analysis: Numbers, Share, Spread, Summary, held, summaries);
items!(wavetank::sweep::analysis::best: Best, of);
items!(wavetank::sweep::analysis::effects: Effect, Effects, of);
items!(wavetank::sweep::analysis::precision: Loosest, loosest);
items!(wavetank::sweep::bands: Bands, Quantiles);
items!(wavetank::sweep::grid: Grid, PROFILE, SCHEDULER, Setting, Settings);
items!(wavetank::sweep::header: FORMAT, Header, SchedulerFile);
items!(wavetank::sweep::inputs: digest, digest_of);
items!(wavetank::sweep::lines: LOST, Line, MOST, READY, of, step);
items!(wavetank::sweep::plan: Plan, Planned, Shard, tasks);
items!(wavetank::sweep::record: Ending, Record, RunFigure);
items!(wavetank::sweep::replay: command, quoted);
items!(wavetank::sweep::report: Report, SWEEP, text);
items!(wavetank::sweep::report::number: number, percent, range);
items!(wavetank::sweep::results: FOLDER, Found, Log, Results, Source, delete);
items!(wavetank::sweep::run: Task, collect_panics, run);
items!(wavetank::sweep::seeds: Seeds, text);
items!(wavetank::sweep::statistics: Between, Intervals, is_beyond_chance, quantile, rank, share_between);
items!(wavetank::sweep::table: Column, Configuration, Row, Table);
items!(wavetank::sweep::work: Stopped, Work);
items!(wavetank::transcript: Entry, Kind, Line, Transcript);
items!(wavetank::etcdctl:
    Etcdctl, KeepAlive, Lease, Load, Loop, Process, Progress, Run, Tool, WatchState, execute, process, run,
);
items!(wavetank::kubectl:
    Answer, ApiCall, ApiVerb, Call, Discovered, Drain, Files, GetWatch, GoTemplate, Kubeconfigs, Kubectl, Listener,
    LogStream, Loop, MISSING, PatchType, Process, Progress, Run, SavedFile, StatusWatch, clean_path, descriptions,
    execute, run, yaml_document, yaml_documents, yaml_text,
);
items!(wavetank::kubectl::rows: END, RowColumn, RowPrinter, SINCE);
items!(wavetank::shell: Invocation, Machine, NoMachine, Output, Shell, filter);
items!(wavetank::shell::parse:
    Command, Condition, Item, Kind, List, Piece, Redirect, Simple, SplitError, Target, Word, parse, split, stages,
);
items!(wavetank::shell::tools: NAMES, filter);

functions!(wavetank::session::Session:
    accept_program, add_node, add_output, awaited, begin, begin_fault, call, call_etcd, call_etcd_for, causes,
    clock_skew, close_scope, comparable_trace, copy_file, copy_project_file, crash, create, cut, disk, end_faults,
    end_input, end_text, endpoint, endpoints, etcd_listener, etcd_metrics, etcd_named, flows, follow, follower,
    full_disk, give_up_command, hang, hang_up, has_file, has_metrics_server, heal, health, history, history_so_far,
    input, interrupt_terminal, is_on_node, is_remote, join_etcd, keep_answers, kill, kill_container, largest_worker,
    link_project_folder, load, losses, machine, machine_mut, mark, next_at, node_pressure, note, now, object_version,
    objects, on_exec, open_scope, open_terminal, poll, present, prints, prompt, read_file, recent, recorder, records,
    registry_fault, registry_up, remove_static_pod, request_local, restart, restore_static_pod, resume, run_until,
    run_until_change, running_at, sampler, save_file, saved, saved_page, set_demand, settle, shut_down, slow_cpu,
    start_etcd, start_etcdctl, start_kubectl, start_load, static_pod, statistics, step, stop_etcd, stop_load,
    stop_traffic, take_answers, take_ignored, take_missing, take_output, take_saved_elsewhere, take_script_messages,
    trace_gap, trace_jsonl, trouble, type_command, type_input, waiting_pods, watch_delay, watch_drop, webhook_down,
    webhook_slow, webhook_up, world, world_mut, zero, zones,
);

functions!(wavetank::script::Script: is_page, read, stem);

functions!(wavetank::script::Run: exit_code);

functions!(wavetank::snapshot::Snapshot: of, read, text, write);

functions!(wavetank::stored::Stored: file, folder, header, name, open, open_out, setup, trace, zero);

functions!(wavetank::transcript::Transcript: entries, new, push, text);

functions!(wavetank::charts::Drawings: timeline, warnings, with_fonts);

functions!(wavetank::charts::request::Request: chosen_kind, scene);

functions!(wavetank::outcome::Outcome: of);

functions!(wavetank::sweep::results::Results: is_empty, read);

functions!(wavetank::swarm::Plan: draw, names);

functions!(wavetank::serve::Live: finish, new);

functions!(wavetank::serve::Recording: new);
