//! The files of a run: transcript, trace, charts.
//!
//! A run replaces all files of the previous run and no others. A run that was stopped by an error or a signal writes
//! what it has produced so far.
//!
//! * `format` – the files; [`charts`] draws them, [`run_page`] builds `run.html`, `account_file` the account,
//!   `objects_file` the versions of objects.
//! * [`lesson`] – the text of a page or script with the results of its commands, for sites and slides.
//! * [`writer`] – writes all files of all commands; `manifest` – the list that distinguishes them from the user's.
//! * `recipe` – what it takes to repeat a run.
//! * `fault_labels` – gives the faults of older runs their kinds and targets.
//! * `unlisted` – recognises files of versions without a manifest.
//! * [`own_figures`] – the figures that a script has drawn, for exports.
//! * [`stored`] – opens the folder of a finished run; [`files`] – reads other files of the user.
//! * [`snapshot`] – compares a run with stored results.

mod account_file;
pub mod charts;
mod fault_labels;
pub mod files;
mod format;
pub mod lesson;
mod manifest;
mod objects_file;
pub mod own_figures;
mod page_text;
pub mod recipe;
pub mod run_page;
pub mod snapshot;
pub mod stored;
mod unlisted;
pub mod writer;

use std::collections::BTreeMap;

pub use manifest::Source;
use script::{Run, SAVED};
pub use writer::{Output, Overwrites, Place, Written, check_folder, relative};

use self::charts::Drawings;
use self::format::{
    ACCOUNT, DIAGRAM_PNG, DIAGRAM_SVG, FUTURES_PNG, FUTURES_SVG, LESSON, OBJECTS, PAGE, RESILIENCE_JSON,
    RESILIENCE_PNG, RESILIENCE_SVG, RESILIENCE_TXT, TIMELINE_PNG, TIMELINE_SVG,
};
pub use self::format::{Format, TRACE};
use self::writer::Audience;

/// The files of `wavetank run`.
pub const RUN: Source = Source {
    manifest: "wavetank-run.json",
    files: &[
        "transcript.txt",
        TRACE,
        ACCOUNT,
        OBJECTS,
        TIMELINE_SVG,
        TIMELINE_PNG,
        DIAGRAM_SVG,
        DIAGRAM_PNG,
        "series.svg",
        "series.png",
        "series.csv",
        RESILIENCE_SVG,
        RESILIENCE_PNG,
        RESILIENCE_JSON,
        RESILIENCE_TXT,
        FUTURES_SVG,
        FUTURES_PNG,
        PAGE,
    ],
};

/// Writes a run's files into their folder, which is created if necessary. If one file fails, the others are still
/// written. The error, a sentence, means that none were.
pub fn write(place: &Place, formats: &[Format], run: &Run, title: &str, charts: &Drawings) -> Result<Written, String> {
    let mut output = Output::open(place, RUN, Audience::Others(run.mask().clone()))?;
    output.list_inputs();
    for format in Format::ALL.into_iter().filter(|format| formats.contains(format)) {
        for name in format.file_names() {
            if *name == ACCOUNT && format == Format::Csv && formats.contains(&Format::Trace) {
                continue;
            }
            // The session masks the free text of these three. A replacement elsewhere would make them unreadable.
            if *name == TRACE {
                if let Some(session) = &run.session {
                    output.add_unmasked(name, |out| session.trace_jsonl(out));
                }
                continue;
            }
            if *name == OBJECTS {
                if let Some(session) = &run.session
                    && let Some(history) = session.object_history()
                {
                    output.add_unmasked(name, |out| objects_file::write(&history, &session.trace_header(), out));
                }
                continue;
            }
            if *name == ACCOUNT {
                if let Some(session) = &run.session {
                    output.add_unmasked(name, |out| out.write_all(&account_file::bytes(session)?));
                }
                continue;
            }
            if *name == LESSON {
                let file = place.script_name().unwrap_or_else(|| title.to_owned());
                if let Ok(Some(lesson)) = panics::contain(|| lesson::Lesson::of_page(run, title, &file))
                    .inspect_err(|crash| output.note_crash(name, crash))
                {
                    output.add(name, |out| out.write_all(&lesson.json()?));
                }
                continue;
            }
            // A panic, in drawing or because the run has crashed, must not prevent the other files.
            match panics::contain(|| content(format, name, run, title, charts)) {
                Ok(Ok(Some(bytes))) => output.add(name, |out| out.write_all(&bytes)),
                Ok(Ok(None)) => {}
                Ok(Err(problem)) => output.lacks(name, &problem),
                Err(crash) => output.note_crash(name, &crash),
            }
        }
    }
    let saved = panics::contain(|| run.session.as_ref().map(|session| session.saved()).unwrap_or_default());
    let saved = saved.inspect_err(|crash| output.note_crash(SAVED, crash)).unwrap_or_default();
    // `/a` and `a` have the same place there. The relative one is written.
    let files: BTreeMap<&str, &[u8]> = saved.files().collect();
    for (path, content) in files {
        output.add_unmasked(&format!("{SAVED}/{path}"), |out| out.write_all(content));
    }
    Ok(output.finish())
}

/// The content of a file; `None` if the run has none for it.
fn content(format: Format, name: &str, run: &Run, title: &str, charts: &Drawings) -> Result<Option<Vec<u8>>, String> {
    let resilience = || run.session.as_ref().and_then(verdict::resilience::report);
    match name {
        RESILIENCE_TXT => Ok(resilience().map(|report| write_resilience(&report, &charts.summarize(run)).into_bytes())),
        RESILIENCE_JSON => {
            let file = resilience().map(|report| ResilienceFile { report, what_happened: charts.summarize(run) });
            let json = file.map(|file| serde_json::to_vec_pretty(&file));
            json.transpose().map_err(|error| error.to_string())
        }
        RESILIENCE_SVG | RESILIENCE_PNG => charts.resilience(run, title, format),
        FUTURES_SVG | FUTURES_PNG => charts.futures(run, format),
        DIAGRAM_SVG | DIAGRAM_PNG => charts.draw_diagram(run, format).map_err(|error| error.to_string()),
        format::FIGURES => own_figures::write(run).map_err(|error| error.to_string()),
        TIMELINE_SVG => charts.svg(run, title),
        TIMELINE_PNG => charts.png(run, title),
        PAGE => Ok(crate::run_page::html(run, title, &charts.theme)?.map(String::into_bytes)),
        _ if format == Format::Transcript => Ok(Some(run.transcript.text().as_bytes().to_vec())),
        _ => charts.series(run, title, format),
    }
}

#[derive(serde::Serialize)]
struct ResilienceFile {
    #[serde(flatten)]
    report: verdict::resilience::Resilience,
    what_happened: Vec<String>,
}

/// The tables count only pods and requests. The sentences below them also cover the control plane.
fn write_resilience(report: &verdict::resilience::Resilience, summary: &[String]) -> String {
    let mut tables = verdict::resilience::text(report);
    if report.faults.len() > 1 {
        tables += "\nAssumed: the first sign and the first missing pod after a fault come from that fault.\n\
                   They may come from another fault. `wavetank why` tests that by running without each fault.\n";
    }
    if summary.is_empty() { tables } else { format!("{tables}\nWHAT HAPPENED\n{}\n", summary.join("\n")) }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use script::{Options, Script, Unwatched};

    use super::*;

    #[test]
    fn saved_files_with_the_same_place_are_written_once() {
        let text = "cluster(#{ nodes: 1 }); kubectl(\"run web --image=nginx:1.25\");\n\
            kubectl(\"wait pod/web --for=condition=Ready\");\n\
            for file in [\"/a\", \"a\"] { kubectl(`cp web:/usr/share/nginx/html/index.html ${file}`); }";
        let script = Script { name: "x.rhai".into(), folder: ".".into(), text: text.into() };
        let run = script::run(&script, &Options::default(), Box::new(Unwatched));
        let folder = std::env::temp_dir().join(format!("wavetank-saved-{}", std::process::id()));
        let written = write(&Place::folder(folder.clone()), &[], &run, "x", &Drawings::default()).unwrap();
        assert_eq!((written.files, written.problems.len()), (vec![folder.join("files/a")], 0));
        fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn a_file_in_the_way_is_named_before_anything_runs() {
        let folder = std::env::temp_dir().join(format!("wavetank-artifacts-{}", std::process::id()));
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join("file"), "x").unwrap();
        assert_eq!(check_folder(&folder.join("new/deep")), Ok(()));
        assert!(check_folder(&folder.join("file")).unwrap_err().ends_with("is a file, not a folder"));
        assert!(check_folder(&folder.join("file/below")).unwrap_err().contains("file is a file"));
        fs::remove_dir_all(&folder).unwrap();
    }
}
