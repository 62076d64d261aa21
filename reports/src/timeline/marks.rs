//! The script's marks: flags above the axis, with dashed lines through all lanes.
//!
//! A flag is attached to a vertical pole. Flags point to the right, or to the left near the right edge. Rows are chosen
//! so that no flag covers another one and no pole crosses a flag. That is always possible: a flag that points right
//! only has to be higher than the marks to its right that it covers, one that points left higher than those to its
//! left, and a flag that would cover the pole of a neighbour pointing left points left itself. Therefore flags that
//! point right are placed from right to left, then the others from left to right, each in the lowest possible row.
//!
//! If that needs too many rows, flags have only numbers, neighbours share one, and a key below the legend contains the
//! texts. If there are too many marks for the key, a flag shows the first mark of its group and the number of further
//! ones.

use kernel::sort::SharedSort;

use super::layout::{Plan, Room};
use crate::canvas::{Anchor, Area, Text};
use crate::font::{self, Weight};

/// Font size, relative to the theme's.
const SIZE: f64 = 0.87;
/// Maximum width of a flag, relative to the picture's width; see [`Plan::widest`].
const WIDEST: f64 = 0.24;
/// Limit on the rows of flags with texts; with more, flags are numbered.
const ROWS: usize = 6;
/// Limit on the rows of flags that stand for several marks.
const SHARED_ROWS: usize = 3;
/// Limit on the marks in the key.
const KEYED: usize = 90;
/// If there are too many marks for the key, those closer than this share a flag. [px]
const NEIGHBOURS: f64 = 40.0;
/// Limit on the lines of a hover text for several marks.
const LINES: usize = 12;
/// Space between the text and the edge of a flag. [px]
const PADDING: f64 = 6.0;
/// Maximum width of a column in the key, relative to the picture's width.
const COLUMN: f64 = 0.31;

struct Flag {
    x: f64,
    words: String,
    hint: String,
    /// Whether the text was shortened, so that only the hover text is complete.
    cut: bool,
    width: f64,
    points_left: bool,
    /// Row above the lanes, from 0; `None` if there was no space.
    row: Option<usize>,
}

/// The flags and their rows.
pub(crate) struct Flags {
    flags: Vec<Flag>,
    rows: usize,
    /// Instant and text of each mark, if the flags are numbered.
    key: Vec<(u64, String)>,
}

impl Flags {
    /// Chooses text, direction and row of every flag.
    pub fn place(plan: &mut Plan<'_>) -> Flags {
        let mut marks: Vec<(u64, String)> =
            plan.timeline.marks.iter().map(|mark| (mark.at, mark.label.clone())).collect();
        marks.retain(|&(at, _)| plan.shows(at, at));
        marks.shared_sort_by_key(|&(at, _)| at);
        plan.mark_lines = marks.iter().map(|&(at, _)| plan.x(at)).collect();
        if marks.len() > KEYED {
            return Flags::thinned(plan, &marks);
        }
        let spoken = marks.iter().map(|(at, label)| {
            let hint = format!("{}\n{}", font::one_line(label), plan.instant_text(*at));
            Flag::new(plan, plan.x(*at), short(plan, label), hint)
        });
        let mut flags: Vec<Flag> = spoken.collect();
        for (flag, (_, label)) in flags.iter_mut().zip(&marks) {
            flag.cut = flag.words != font::one_line(label);
        }
        choose_directions(&mut flags, plan.right + 8.0);
        match choose_rows(&mut flags, ROWS) {
            Some(rows) => Flags { flags, rows, key: Vec::new() },
            None => Flags::numbered(plan, marks),
        }
    }

    fn numbered(plan: &Plan<'_>, marks: Vec<(u64, String)>) -> Flags {
        // One number per flag if there is enough space; else neighbours share a flag, in growing groups.
        let (flags, rows) = shared(plan, &marks, 0.0, |first, last| {
            let words = match first == last {
                true => format!("{}", first + 1),
                false => format!("{}–{}", first + 1, last + 1),
            };
            let lines: Vec<String> = marks[first..=last].iter().map(|(_, label)| font::one_line(label)).collect();
            (words, lines.join("\n"))
        });
        Flags { flags, rows, key: marks }
    }

    fn thinned(plan: &mut Plan<'_>, marks: &[(u64, String)]) -> Flags {
        let (flags, rows) = shared(plan, marks, NEIGHBOURS, |first, last| {
            let (more, words) = (last - first, short(plan, &marks[first].1));
            let lines = marks[first..=last].iter().take(LINES).map(|(_, label)| font::one_line(label));
            let rest = (more >= LINES).then(|| format!("and {} more", more + 1 - LINES));
            let lines: Vec<String> = lines.chain(rest).collect();
            (if more > 0 { format!("{words} +{more}") } else { words }, lines.join("\n"))
        });
        plan.mark_lines = flags.iter().map(|flag| flag.x).collect();
        Flags { flags, rows, key: Vec::new() }
    }

    fn row_height(plan: &Plan<'_>) -> f64 {
        (plan.text(SIZE) * 1.62).round()
    }

    /// Height of all rows. [px]
    pub fn height(&self, plan: &Plan<'_>) -> f64 {
        self.rows as f64 * Flags::row_height(plan)
    }

    /// Draws the dashed lines through the lanes.
    pub fn draw_lines(&self, plan: &mut Plan<'_>, flags_bottom: f64, bottom: f64) {
        let mut drawn = f64::NEG_INFINITY;
        let opacity = if self.key.is_empty() { 70 } else { 45 };
        for x in plan.mark_lines.clone() {
            // Closer lines would merge into a thick one.
            if x - drawn >= 5.0 {
                plan.scene.dashed_down(x, flags_bottom, bottom, 1.25, plan.theme.mark.at(opacity));
                drawn = x;
            }
        }
    }

    /// Draws poles and flags above the axis.
    pub fn draw(&self, plan: &mut Plan<'_>, bottom: f64) {
        let height = Flags::row_height(plan);
        let size = plan.text(SIZE);
        for flag in &self.flags {
            let Some(row) = flag.row else { continue };
            let top = bottom - (row + 1) as f64 * height;
            let area = Area::new(flag.left(), top + 1.5, flag.left() + flag.width, top + height - 1.5);
            plan.scene.line((flag.x, area.top), (flag.x, bottom), 1.5, plan.theme.mark);
            plan.scene.rectangle(area, plan.theme.mark.at(14).over(plan.theme.background));
            plan.scene.line((flag.x, area.top), (flag.x, area.bottom), 3.0, plan.theme.mark);
            let baseline = (area.top + area.bottom + font::CAPITAL * size) / 2.0;
            let (content, x, color) = (flag.words.clone(), area.left + PADDING, plan.theme.ink);
            plan.scene.text(Text { content, x, baseline, anchor: Anchor::Start, size, weight: Weight::Bold, color });
            match flag.cut {
                true => plan.scene.needed_hint(area, flag.hint.clone()),
                false => plan.scene.hint(area, flag.hint.clone()),
            }
        }
    }

    /// Draws the key to the numbers in columns, below everything else.
    pub fn draw_key(&self, plan: &mut Plan<'_>) {
        if self.key.is_empty() {
            return;
        }
        let size = plan.text(SIZE);
        let columns = ((plan.right - plan.margin) / (COLUMN * plan.scene.width)).floor().max(1.0) as usize;
        let width = (plan.right - plan.margin) / columns as f64;
        let rows = self.key.len().div_ceil(columns);
        let line = size * 1.5;
        plan.y += line * 0.6;
        let instants: Vec<String> =
            self.key.iter().map(|&(at, _)| plan.instant_text(at / 1_000_000 * 1_000_000)).collect();
        let wide = |texts: &mut dyn Iterator<Item = &str>| {
            texts.map(|text| plan.theme.fonts.text_width(text, size, Weight::Regular)).fold(0.0, f64::max)
        };
        let number_width =
            plan.theme.fonts.text_width(&"8".repeat(self.key.len().to_string().len()), size, Weight::Bold);
        let instant_width = wide(&mut instants.iter().map(String::as_str));
        for (index, ((_, label), instant)) in self.key.iter().zip(&instants).enumerate() {
            let left = plan.margin + (index / rows) as f64 * width;
            let baseline = plan.y + ((index % rows) as f64 + 0.8) * line;
            let (anchor, weight, color) = (Anchor::End, Weight::Bold, plan.theme.ink);
            let (content, x) = ((index + 1).to_string(), left + number_width);
            plan.scene.text(Text { content, x, baseline, anchor, size, weight, color });
            let (content, x, color) = (instant.clone(), left + number_width + size * 0.8, plan.theme.muted);
            plan.scene.text(Text { content, x, baseline, anchor: Anchor::Start, size, weight: Weight::Regular, color });
            let x = left + number_width + instant_width + size * 1.6;
            let words = plan.theme.fonts.shorten_end(label, left + width - size - x, size, Weight::Regular);
            plan.words(&words, x, baseline, size, plan.theme.ink);
            let whole = font::one_line(label);
            if words != whole {
                plan.scene.needed_hint(Area::new(left, baseline - size, left + width - size, baseline), whole);
            }
        }
        plan.y += rows as f64 * line;
    }
}

/// The text of a mark, shortened to the maximum width of a flag.
fn short(plan: &Plan<'_>, label: &str) -> String {
    plan.theme.fonts.shorten_end(label, plan.widest(WIDEST), plan.text(SIZE), Weight::Bold)
}

/// Flags for groups of neighbouring marks, with the smallest groups that fit, and the number of rows. `texts` returns
/// the text and hover text for a range of marks.
fn shared(
    plan: &Plan<'_>,
    marks: &[(u64, String)],
    mut reach: f64,
    texts: impl Fn(usize, usize) -> (String, String),
) -> (Vec<Flag>, usize) {
    let xs: Vec<f64> = marks.iter().map(|&(at, _)| plan.x(at)).collect();
    loop {
        let mut groups: Vec<(usize, usize)> = Vec::new();
        for (index, x) in xs.iter().enumerate() {
            match groups.last_mut() {
                Some(group) if reach > 0.0 && x - xs[group.0] < reach => group.1 = index,
                _ => groups.push((index, index)),
            }
        }
        let flag = |&(first, last): &(usize, usize)| {
            let (words, hint) = texts(first, last);
            Flag::new(plan, xs[first], words, hint)
        };
        let mut flags: Vec<Flag> = groups.iter().map(flag).collect();
        choose_directions(&mut flags, plan.right + 8.0);
        let rows = choose_rows(&mut flags, SHARED_ROWS);
        if rows.is_some() || reach > plan.scene.width {
            return (flags, rows.unwrap_or(SHARED_ROWS));
        }
        reach += 10.0;
    }
}

impl Flag {
    fn new(plan: &Plan<'_>, x: f64, words: String, hint: String) -> Flag {
        let width = plan.theme.fonts.text_width(&words, plan.text(SIZE), Weight::Bold) + 2.0 * PADDING;
        Flag { x, words, hint, cut: false, width, points_left: false, row: None }
    }

    fn left(&self) -> f64 {
        match self.points_left {
            true => self.x - self.width,
            false => self.x,
        }
    }

    /// The area of the flag in a row, in units of rows, upwards (negative, because y grows downwards). It has a margin
    /// only at its free end: at the other end, poles may be arbitrarily close.
    fn area(&self, row: usize) -> Area {
        let top = -(row as f64) - 1.0;
        match self.points_left {
            true => Area::new(self.x - self.width - 4.0, top, self.x, top + 1.0),
            false => Area::new(self.x, top, self.x + self.width + 4.0, top + 1.0),
        }
    }

    /// The pole below a flag, a line of width 0.
    fn pole(&self, row: usize) -> Area {
        Area::new(self.x, -(row as f64), self.x, 0.0)
    }
}

/// A flag points left if it would otherwise leave the picture or cover the pole of a flag that points left.
fn choose_directions(flags: &mut [Flag], right: f64) {
    let mut limit = right;
    for flag in flags.iter_mut().rev() {
        flag.points_left = flag.x + flag.width + 4.0 > limit;
        if flag.points_left {
            limit = flag.x;
        }
    }
}

/// Places each flag in the lowest possible row. Returns the number of rows, or `None` if a flag does not fit below
/// `maximum`.
fn choose_rows(flags: &mut [Flag], maximum: usize) -> Option<usize> {
    let right_pointing = (0..flags.len()).rev().filter(|&index| !flags[index].points_left);
    let left_pointing = (0..flags.len()).filter(|&index| flags[index].points_left);
    let order: Vec<usize> = right_pointing.chain(left_pointing).collect();
    let (mut boards, mut poles) = (Room::default(), Room::default());
    let mut rows = 0;
    for index in order {
        let flag = &flags[index];
        let fits = |row: &usize| {
            let board = flag.area(*row);
            boards.is_free(&board) && poles.is_free(&board) && boards.is_free(&flag.pole(*row))
        };
        let row = (0..maximum).find(fits)?;
        boards.block(flag.area(row));
        // Only the part of the pole below its own flag can collide.
        poles.block(flag.pole(row));
        rows = rows.max(row + 1);
        flags[index].row = Some(row);
    }
    Some(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn flag(x: f64, width: f64) -> Flag {
        Flag { x, words: String::new(), hint: String::new(), cut: false, width, points_left: false, row: None }
    }

    #[test]
    fn marks_at_one_place_get_a_row_each_and_apart_ones_share() {
        let mut flags = vec![flag(10.0, 50.0), flag(100.0, 50.0), flag(100.0, 50.0), flag(101.0, 50.0)];
        choose_directions(&mut flags, 1000.0);
        assert_eq!(choose_rows(&mut flags, 6), Some(3));
        assert_eq!(flags[0].row, Some(0));
        assert_eq!(choose_rows(&mut flags, 2), None);
    }

    #[test]
    fn flags_near_the_right_end_point_left_and_all_find_a_row() {
        let mut flags: Vec<Flag> = (0..12).map(|index| flag(900.0 + f64::from(index) * 5.0, 120.0)).collect();
        choose_directions(&mut flags, 1000.0);
        assert!(flags.iter().all(|flag| flag.points_left));
        assert_eq!(choose_rows(&mut flags, 20), Some(12));
    }
}
