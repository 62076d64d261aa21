//! A table as a picture: named rows of coloured cells with a few words each.

use crate::layout::chart::draw::{MARGIN, draw_heading};
use crate::layout::series::Hue;
use crate::painting::canvas::{Anchor, Area, Scene, Text};
use crate::painting::font::{self, Weight};
use crate::painting::theme::{Color, Theme};

/// The least and the greatest width of the column with the names, and the height of a row. [font sizes]
const NAME_WIDTH: f64 = 24.0;
const MAX_NAME_WIDTH: f64 = 56.0;
const ROW_HEIGHT: f64 = 4.2;
/// The space around each cell. [px]
const GAP: f64 = 3.0;
/// Of the corners of a cell. [px]
const RADIUS: f64 = 7.0;

#[derive(Clone, Debug, PartialEq)]
pub struct Grid {
    pub title: String,
    pub subtitle: String,
    pub columns: Vec<String>,
    pub rows: Vec<GridRow>,
    /// The names of objects, which get their own typeface in every text.
    pub object_names: Vec<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct GridRow {
    pub name: String,
    /// Up to two smaller lines below the name.
    pub remark: Option<String>,
    /// One for each column.
    pub cells: Vec<GridCell>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct GridCell {
    pub text: String,
    pub fill: Fill,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fill {
    None,
    /// The colour of errors, at this strength. [%]
    Harm(u8),
    Blocked,
    Unknown,
}

impl Grid {
    /// The picture is wider than the theme says if its names or cells need that, so that none is cut.
    pub fn draw_scene(&self, theme: &Theme) -> Scene {
        let theme = &theme.with_names(self.object_names.iter().cloned());
        let size = theme.font_size;
        let names = self.rows.iter().map(|row| theme.fonts.text_width(&row.name, size, Weight::Bold));
        let name_width = names.fold(NAME_WIDTH * size, f64::max).min(MAX_NAME_WIDTH * size);
        let left = MARGIN + name_width + size;
        let widths = Vec::from_iter((0..self.columns.len()).map(|column| self.measure_column(column, theme)));
        let needed = left + widths.iter().sum::<f64>() + MARGIN;
        let width = f64::from(theme.width).max(needed.ceil());
        let spare = ((width - needed) / widths.len().max(1) as f64).min(4.0 * size);

        let scene = Scene::new(width, 0.0, theme.background, &self.title);
        let mut scene = scene.with_fonts(&theme.fonts).described(self.describe_rows());
        let heading = draw_heading(&mut scene, theme, &self.title, &self.subtitle) + 1.2 * size;
        scene.class(&[]);
        let find_top = |row: usize| heading + 0.7 * size + row as f64 * ROW_HEIGHT * size;

        for (place, row) in self.rows.iter().enumerate() {
            row.draw_name(&mut scene, find_top(place), name_width, theme);
        }
        let mut x = left;
        for (column, name) in self.columns.iter().enumerate() {
            let right = x + widths[column] + spare;
            let text = place_text(name, (x + right) / 2.0, heading, size, theme.ink);
            scene.text(Text { anchor: Anchor::Middle, weight: Weight::Bold, ..text });
            for (place, row) in self.rows.iter().enumerate() {
                let area = Area::new(x + GAP, find_top(place) + GAP, right - GAP, find_top(place + 1) - GAP);
                row.cells[column].draw_in(&mut scene, area, theme);
            }
            x = right;
        }
        scene.height = (find_top(self.rows.len()) + MARGIN).ceil();
        scene
    }

    fn measure_column(&self, column: usize, theme: &Theme) -> f64 {
        let size = theme.font_size;
        let heading = theme.fonts.text_width(&self.columns[column], size, Weight::Bold);
        let cells = self.rows.iter().map(|row| theme.fonts.text_width(&row.cells[column].text, size, Weight::Regular));
        cells.fold(heading, f64::max) + 1.2 * size
    }

    /// The rows in words, for readers who do not see the picture.
    fn describe_rows(&self) -> String {
        let mut sentences = Vec::new();
        for row in &self.rows {
            let cells = self.columns.iter().zip(&row.cells).map(|(column, cell)| format!("{column}: {}", cell.text));
            sentences.push(format!("{}. {}.", row.name, Vec::from_iter(cells).join("; ")));
        }
        sentences.join(" ")
    }
}

impl GridRow {
    fn draw_name(&self, scene: &mut Scene, top: f64, width: f64, theme: &Theme) {
        let size = theme.font_size;
        let name = theme.fonts.shorten_end(&self.name, width, size, Weight::Bold);
        let baseline = top + size * if self.remark.is_some() { 1.4 } else { 2.45 };
        scene.text(Text { weight: Weight::Bold, ..place_text(&name, MARGIN, baseline, size, theme.ink) });

        if let Some(remark) = &self.remark {
            let small = theme.text(0.85);
            let words = remark.split_whitespace().map(str::to_owned);
            let lines = theme.fonts.wrap(words, width, (small, Weight::Regular), 2);
            for (place, line) in lines.iter().enumerate() {
                let below = (1.2 + 1.1 * place as f64) * size;
                scene.text(place_text(line, MARGIN, baseline + below, small, theme.muted));
            }
        }
    }
}

impl GridCell {
    fn draw_in(&self, scene: &mut Scene, area: Area, theme: &Theme) {
        let paint = match self.fill {
            Fill::None => None,
            Fill::Harm(strength) => Some(theme.hue(Hue::Error).at(strength)),
            Fill::Blocked => Some(theme.hue(Hue::Member(0)).at(22)),
            Fill::Unknown => Some(theme.muted.at(12)),
        };
        let mut ink = theme.muted;
        if let Some(paint) = paint {
            let color = paint.over(theme.background);
            scene.fill_rounded(area, RADIUS, color);
            ink = color.text_on();
        }
        let baseline = (area.top + area.bottom) / 2.0 + 0.35 * theme.font_size;
        let text = place_text(&self.text, (area.left + area.right) / 2.0, baseline, theme.font_size, ink);
        scene.text(Text { anchor: Anchor::Middle, ..text });
    }
}

fn place_text(words: &str, x: f64, baseline: f64, size: f64, color: Color) -> Text {
    Text { content: font::one_line(words), x, baseline, anchor: Anchor::Start, size, weight: Weight::Regular, color }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_stay_inside_and_apart() {
        let cell = GridCell { text: "25 % fail for 10m52s".to_owned(), fill: Fill::Harm(100) };
        let row = GridRow { name: "name ".repeat(40), remark: Some("why ".repeat(40)), cells: vec![cell; 9] };
        let columns = vec!["Lost node".to_owned(); 9];
        let grid = Grid {
            title: "Title".to_owned(),
            subtitle: "what".to_owned(),
            columns,
            rows: vec![row; 2],
            object_names: vec!["name".to_owned()],
        };

        let scene = grid.draw_scene(&Theme::light().with_width(480));
        let boxes = scene.text_boxes();
        for (place, (words, area)) in boxes.iter().enumerate() {
            assert!(area.left >= 0.0 && area.right <= scene.width && area.bottom <= scene.height, "{words}");
            assert!(!boxes[place + 1..].iter().any(|(_, other)| area.overlaps(other)), "{words}");
        }
    }
}
