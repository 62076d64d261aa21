//! Reads the words of a question, and gives the statements that do what it asks.
//!
//! Numbers and times become settings of the script, so that a sweep can vary them.

mod asked;
mod machines;
pub mod manifests;
mod upgrade;
mod words;
mod workloads;

use import::Saved;
use inputs::render;
use simulation::saved_cluster::Prepared;

pub use self::asked::{Asked, Question};
use self::words::Options;
use crate::error::QuestionError;
use crate::nodes::Nodes;

/// The questions, for messages and help.
pub const EXAMPLES: &str = "\
drain POOL                          move the pods of nodes elsewhere
lose POOL for 10m                   nodes or a zone without power
upgrade POOL                        as its cloud does, or by reboots
upgrade POOL --max-surge 25%        replace nodes in turn by new ones
interrupt POOL                      the cloud takes spot machines away
add 3 like worker-1                 more nodes
remove POOL                         drain nodes and delete them
replace POOL with 2 --cpu 16        nodes of another size
scale deployment/web 3x             another number of pods: 3x, 12, +25%
apply -f new.yaml                   create or change objects; also -k FOLDER
delete pdb/web                      delete objects; also -f FILE
fit pod.yaml                        is there room for these pods?";

impl Asked {
    /// Reads a question about a cluster that has these nodes.
    pub fn read(words: &[impl AsRef<str>], saved: &Saved, nodes: &Nodes) -> Result<Asked, QuestionError> {
        Asked::read_with(words, saved, nodes, &render::Options::default(), &mut |base, change| {
            Prepared::of(saved, None, &import::derive::Options::default(), base, change)
        })
    }

    pub(crate) fn read_with(
        words: &[impl AsRef<str>],
        saved: &Saved,
        nodes: &Nodes,
        rendering: &render::Options,
        prepare: manifests::Prepare<'_>,
    ) -> Result<Asked, QuestionError> {
        let all: Vec<&str> = words.iter().map(AsRef::as_ref).collect();
        let unknown = || QuestionError::Unknown { text: all.join(" "), examples: EXAMPLES };
        let (plain, mut options) = Options::split(&all).ok_or_else(unknown)?;
        let options = &mut options;
        let rendering = |namespace: Option<&str>| rendering.clone().in_namespace(namespace);
        let mut asked = match plain.as_slice() {
            ["drain", places @ ..] if !places.is_empty() => machines::drain(nodes, places)?,
            ["remove", places @ ..] if !places.is_empty() => machines::remove(nodes, places)?,
            ["lose", places @ .., "for", time] if !places.is_empty() => machines::lose(nodes, places, Some(time))?,
            ["lose", places @ ..] if !places.is_empty() => machines::lose(nodes, places, None)?,
            ["upgrade"] => upgrade::upgrade(saved, nodes, &["workers"], options)?,
            ["upgrade", places @ ..] => upgrade::upgrade(saved, nodes, places, options)?,
            ["interrupt"] => machines::interrupt(nodes, &["spot"], options)?,
            ["interrupt", places @ ..] => machines::interrupt(nodes, places, options)?,
            ["add", count, "like", place] => machines::add(nodes, count, place, options)?,
            ["replace", places @ .., "with", count] if !places.is_empty() => {
                machines::replace(nodes, places, Some(count), options)?
            }
            ["replace", places @ ..] if !places.is_empty() => machines::replace(nodes, places, None, options)?,
            ["scale", workload, size] => workloads::scale(saved, workload, size, options.take("-n"))?.into(),
            ["fit", file] => manifests::apply(file, &rendering(options.take("-n")), prepare)?.into(),
            ["apply"] => {
                manifests::apply(options.file().ok_or_else(unknown)?, &rendering(options.take("-n")), prepare)?.into()
            }
            ["delete"] => {
                manifests::delete(saved, options.file().ok_or_else(unknown)?, &rendering(options.take("-n")), prepare)?
                    .into()
            }
            ["delete", objects @ ..] => workloads::delete(saved, objects, options.take("-n"))?.into(),
            _ => return Err(unknown()),
        };
        if let Some(option) = options.left() {
            return Err(QuestionError::OtherOption { option: option.to_owned(), verb: plain[0].to_owned() });
        }
        asked.question.text = all.join(" ");
        Ok(asked)
    }
}

/// Reads a question. The error is a sentence for the user.
pub fn read(words: &[String], saved: &Saved) -> Result<Question, String> {
    Asked::read(words, saved, &Nodes::of(saved)).map(|asked| asked.question).map_err(|error| error.to_string())
}
