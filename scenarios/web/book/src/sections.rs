//! The sections of a lesson, and the time of the run that belongs to each.

use std::ops::Range;

use artifacts::lesson::{Lesson, Part};

/// The parts from one heading to the next, of whatever level.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Section<'a> {
    /// Empty before the first heading.
    pub title: &'a str,
    /// The title of the section above it, unless that is the lesson's.
    pub within: &'a str,
    pub parts: Range<usize>,
    /// `None` if no time has passed in it. [ns]
    pub time: Option<Range<u64>>,
}

pub(crate) fn sections(lesson: &Lesson) -> Vec<Section<'_>> {
    let mut sections = vec![Section { title: "", within: "", parts: 0..0, time: Some(0..lesson.end) }];
    let mut above: Vec<(u8, &str)> = Vec::new();
    for (place, part) in lesson.parts.iter().enumerate() {
        if let Part::Section { title, level, at } = part {
            above.retain(|(higher, _)| higher < level);
            let within = above.last().filter(|(level, _)| *level > 1).map_or("", |(_, title)| title);
            above.push((*level, title));
            // A heading before the cluster's start has no time, and one that was not reached has none either.
            let start = at.or_else(|| lesson.parts[place..].iter().flat_map(Part::commands).next()?.at);
            if let (Some(start), Some(time)) = (start, sections.last_mut().and_then(|last| last.time.as_mut())) {
                time.end = start;
            }
            sections.push(Section { title, within, parts: place..place, time: start.map(|start| start..lesson.end) });
        }
        if let Some(last) = sections.last_mut() {
            last.parts.end = place + 1;
        }
    }
    sections.iter_mut().for_each(|section| section.time = section.time.take().filter(|time| !time.is_empty()));
    sections
}
