//! Zones that hold nodes that hold pods, at one moment or at several.
//!
//! A pod with a request is a slab in its node, as high as the request is large. Other pods are tiles above the slabs.

use std::ops::Range;

use super::page::{Frame, PADDING, Page, Paint, RADIUS, Sample, fill_height};
use crate::painting::canvas::{Anchor, Area, Scene};
use crate::painting::font::Weight;
use crate::painting::theme::Theme;

/// Between nodes, between pods, and between the pictures of two moments. [px]
const GAP: f64 = 10.0;
const POD_GAP: f64 = 4.0;
const PANEL_GAP: f64 = 30.0;
/// The width of the stripe that tells a pod's workload or version. [px]
const STRIPE: f64 = 7.0;
/// The smallest and the largest width of a node, relative to the size of the text.
const NODE_WIDTH: (f64, f64) = (6.0, 24.0);
/// The smallest height of the slabs of a full node. [lines]
const SLAB_LINES: f64 = 4.0;
/// Limit on the pods that are drawn in one node.
const MAX_TILES: usize = 240;

/// All moments have the same zones and nodes.
#[derive(Clone, Debug, Default)]
pub(crate) struct Nesting {
    pub moments: Vec<Moment>,
    /// Each with the places of its nodes. Those of a zone without a name stand in no box.
    pub zones: Vec<(String, Range<usize>)>,
    /// The only moment that a step of a slide shows; `None`: all.
    pub shown: Option<usize>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Moment {
    pub heading: String,
    pub nodes: Vec<Node>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Node {
    pub name: String,
    /// What is the matter with it.
    pub trouble: Option<Paint>,
    /// Taints and labels.
    pub remarks: Vec<String>,
    pub pods: Vec<Pod>,
    /// The node's devices. They are drawn like pods without a request, above the pods.
    pub devices: Vec<Pod>,
    /// In the unit of the pods' requests; 0 if pods are not sized.
    pub capacity: u64,
    /// What is requested of it.
    pub footer: String,
    /// Whether it does not exist at this moment, or only holds the pods that have no node.
    pub is_absent: bool,
    pub is_stressed: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct Pod {
    pub name: String,
    /// Its state unless it is ready, and its labels.
    pub details: Vec<String>,
    pub paint: Paint,
    pub stripe: Option<Paint>,
    pub request: u64,
    /// Whether it was not in this node at the moment before.
    pub is_new: bool,
    pub is_stressed: bool,
}

/// How a picture uses its room.
#[derive(Clone, Copy)]
struct Layout {
    /// The moments side by side.
    columns: usize,
    /// The nodes side by side in each.
    slots: usize,
    tiles: Tiles,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Tiles {
    /// One below the other, and higher than their names need.
    Large,
    Named,
    Squares,
}

/// Tries the layouts from rich to poor, and takes the first that fits, or else the lowest.
pub(crate) fn draw(nesting: &Nesting, frame: &Frame, theme: &Theme) -> Scene {
    let page = Page::new(frame, theme);
    let nodes = nesting.moments[0].nodes.len().max(1);
    let panels = if nesting.shown.is_some() { 1 } else { nesting.moments.len() };
    let pods = nesting.moments.iter().flat_map(|moment| &moment.nodes).flat_map(|node| &node.pods);
    let longest = pods.map(|pod| page.measure(&page.translate(&pod.name), Weight::Regular)).fold(0.0, f64::max);

    let has_zones = nesting.zones.iter().any(|(name, _)| !name.is_empty());
    let around_name = PADDING * if has_zones { 6.0 } else { 4.0 };

    let mut layouts = Vec::new();
    for tiles in [Tiles::Large, Tiles::Named, Tiles::Squares] {
        let has_names = tiles != Tiles::Squares;
        let least =
            (page.size * NODE_WIDTH.0).max(if has_names { longest.min(page.size * 12.0) + around_name } else { 0.0 });
        let mut options = [panels, 1].map(|columns| {
            let most = (((page.right - page.left + PANEL_GAP) / columns as f64 - PANEL_GAP) / (least + GAP)).max(1.0);
            Layout { columns, slots: nodes.div_ceil(nodes.div_ceil(most as usize)), tiles }
        });
        // Nodes in one line are easier to compare.
        if options[0].slots < nodes {
            options.reverse();
        }
        layouts.extend(options);
    }

    let lay_out = |layout, spare| Plan::new(nesting, Page::new(frame, theme), layout, spare).lay_out();
    let heights = layouts.into_iter().map(|layout| (layout, lay_out(layout, 0.0).height.max(frame.height)));
    let (layout, _) = heights.min_by(|one, other| one.1.total_cmp(&other.1)).expect("there are layouts");
    let is_sized = nesting.moments.iter().flat_map(|moment| &moment.nodes).any(|node| node.capacity > 0);
    fill_height(frame, page.line * if is_sized { 16.0 } else { 1.0 }, |spare| lay_out(layout, spare))
}

struct Plan<'a> {
    nesting: &'a Nesting,
    page: Page<'a>,
    layout: Layout,
    /// Of a moment, and of a node with its share of the gaps. [px]
    panel_width: f64,
    slot: f64,
    /// The places of the nodes in each line.
    lines: Vec<Range<usize>>,
    /// Further height of each line. [px]
    air: f64,
    /// The request that is as high as the room for slabs.
    full: u64,
}

impl<'a> Plan<'a> {
    fn new(nesting: &'a Nesting, page: Page<'a>, layout: Layout, spare: f64) -> Plan<'a> {
        let panel_width = (page.right - page.left + PANEL_GAP) / layout.columns as f64 - PANEL_GAP;
        let slot = ((panel_width + GAP) / layout.slots as f64).min(page.size * NODE_WIDTH.1);

        // A zone begins a new line, unless it fits into the rest of the last one.
        let mut lines: Vec<Range<usize>> = Vec::new();
        for (_, nodes) in &nesting.zones {
            match lines.last_mut().filter(|last| last.len() + nodes.len() <= layout.slots) {
                Some(last) => last.end = nodes.end,
                None => {
                    lines.extend(nodes.clone().step_by(layout.slots).map(|at| at..nodes.end.min(at + layout.slots)))
                }
            }
        }

        let nodes = || nesting.moments.iter().flat_map(|moment| &moment.nodes);
        let used = nodes().map(|node| node.pods.iter().map(|pod| pod.request).sum()).max().unwrap_or(0);
        let capacity = nodes().map(|node| node.capacity).max().unwrap_or(0);
        // In nodes that are nearly empty, the free room would leave none for the names of pods.
        let full = if used * 3 < capacity { used + used / 4 } else { capacity.max(used) };

        let panel_lines = if nesting.shown.is_some() { 1 } else { nesting.moments.len().div_ceil(layout.columns) };
        let air = spare / (lines.len() * panel_lines).max(1) as f64;
        Plan { nesting, page, layout, panel_width, slot, lines, air, full }
    }

    fn lay_out(mut self) -> Scene {
        let moments = self.nesting.shown.map_or(&self.nesting.moments[..], |only| &self.nesting.moments[only..=only]);
        let mut top = self.page.top;
        let mut bottom = self.page.top;
        for (place, moment) in moments.iter().enumerate() {
            let column = place % self.layout.columns;
            top = if place > 0 && column == 0 { bottom + GAP } else { top };
            let left = self.page.left + (self.panel_width + PANEL_GAP) * column as f64;
            bottom = self.page.draw_strip(&moment.heading, Area::new(left, top, left + self.panel_width, top));
            let left = left + (self.panel_width + GAP - self.slot * self.layout.slots as f64) / 2.0;
            for line in self.lines.clone() {
                bottom = self.draw_line(moment, line, (left, bottom)) + GAP;
            }
            bottom -= GAP;
        }

        let sentences: Vec<String> = moments.iter().map(|moment| self.describe(moment)).collect();
        self.page.finish(bottom, &sentences)
    }

    /// The room between the box of a zone and its nodes. [px]
    fn inset(&self) -> f64 {
        if self.nesting.zones.iter().any(|(name, _)| !name.is_empty()) { PADDING } else { 0.0 }
    }

    /// The width of the inside of a node. [px]
    fn inner_width(&self) -> f64 {
        self.slot - GAP - 2.0 * self.inset() - 2.0 * PADDING
    }

    fn wrap_head(&self, node: &Node) -> [Vec<String>; 3] {
        let wrap = |text: &str, weight| self.page.wrap(text, self.inner_width() + PADDING, weight, 3);
        let trouble = node.trouble.iter().flat_map(|trouble| wrap(&trouble.meaning, Weight::Regular));
        let remarks = node.remarks.iter().flat_map(|remark| wrap(remark, Weight::Regular));
        [wrap(&node.name, Weight::Bold), trouble.collect(), remarks.collect()]
    }

    fn wrap_footer(&self, node: &Node) -> Vec<String> {
        self.page.wrap(&node.footer, self.inner_width() + PADDING, Weight::Regular, 2)
    }

    fn wrap_pod(&self, pod: &Pod, width: f64) -> Vec<String> {
        let wrap = |text: &str| self.page.wrap(text, width - STRIPE - POD_GAP, Weight::Regular, 2);
        let joined = [std::slice::from_ref(&pod.name), &pod.details].concat().join(" · ");
        let joined = self.page.wrap(&joined, width - STRIPE - 3.0 * POD_GAP, Weight::Regular, 2);
        if joined.len() == 1 {
            joined
        } else {
            [&pod.name].into_iter().chain(&pod.details).flat_map(|it| wrap(it)).collect()
        }
    }

    /// The areas of the tiles of a node, relative to the top left corner of its inside.
    fn place_tiles<'n>(&self, node: &'n Node) -> Vec<(&'n Pod, Area)> {
        let all = self.nesting.moments.iter().flat_map(|moment| &moment.nodes).flat_map(|node| &node.pods);
        let widths = all.take(MAX_TILES).map(|pod| self.page.measure(&pod.name, Weight::Regular));
        let least = match self.layout.tiles {
            Tiles::Large => self.inner_width(),
            Tiles::Named => widths.fold(self.page.size * 4.0, f64::max) + 4.0 * PADDING,
            Tiles::Squares => 14.0,
        };
        let columns = ((self.inner_width() + POD_GAP) / (least + POD_GAP)).max(1.0) as usize;
        let width = (self.inner_width() + POD_GAP) / columns as f64 - POD_GAP;

        let tiles = node.devices.iter().chain(node.pods.iter().filter(|pod| pod.request == 0));
        let tiles = Vec::from_iter(tiles.take(MAX_TILES));
        let mut placed = Vec::new();
        let mut y = 0.0;
        for line in tiles.chunks(columns) {
            let lines = || line.iter().map(|pod| self.wrap_pod(pod, width).len()).max().unwrap_or(1);
            let height = match self.layout.tiles {
                Tiles::Large => self.page.line * lines() as f64 + 3.0 * PADDING,
                Tiles::Named => self.page.line * lines() as f64 + PADDING,
                Tiles::Squares => width,
            };
            let left = |column: usize| (width + POD_GAP) * column as f64;
            placed.extend(
                line.iter().zip(0..).map(|(pod, at)| (*pod, Area::new(left(at), y, left(at) + width, y + height))),
            );
            y += height + POD_GAP;
        }
        placed
    }

    /// Draws a line of nodes with their zones; returns its bottom.
    fn draw_line(&mut self, moment: &Moment, line: Range<usize>, (left, top): (f64, f64)) -> f64 {
        let text = self.page.line;
        let inset = self.inset();
        let alike = || self.nesting.moments.iter().flat_map(|moment| &moment.nodes[line.clone()]);
        let most = |measure: &dyn Fn(&Node) -> f64| alike().map(measure).fold(0.0, f64::max);
        let head = most(&|node| text * self.wrap_head(node).iter().map(Vec::len).sum::<usize>() as f64) + PADDING;
        let tiles = most(&|node| self.place_tiles(node).last().map_or(0.0, |(_, area)| area.bottom + POD_GAP));
        let slabs = if self.full > 0 { text * SLAB_LINES } else { 0.0 } + self.air;
        let footer = most(&|node| text * self.wrap_footer(node).len() as f64) + PADDING;

        let node_top = top + if inset > 0.0 { text + PADDING } else { 0.0 };
        let node_bottom = node_top + (head + tiles + slabs + footer).max(text * 3.0);
        let x = |place: usize| left + self.slot * (place - line.start) as f64;
        let mut areas = Vec::new();
        for (name, nodes) in &self.nesting.zones {
            let own = nodes.start.max(line.start)..nodes.end.min(line.end);
            if !own.is_empty() {
                areas.push((name, Area::new(x(own.start), top, x(own.end) - GAP, node_bottom + inset), own));
            }
        }

        for (name, area, own) in areas {
            self.draw_zone(name, area);
            for (number, node) in moment.nodes[own].iter().enumerate() {
                let left = area.left + self.slot * number as f64 + inset;
                let area = Area::new(left, node_top, left + self.slot - GAP - 2.0 * inset, node_bottom);
                self.draw_node(node, area, (head, slabs, footer));
            }
        }
        node_bottom + inset
    }

    fn draw_zone(&mut self, name: &str, area: Area) {
        if name.is_empty() {
            return;
        }

        let theme = self.page.theme;
        self.page.scene.class(&["zone"]);
        self.page.scene.fill_rounded(area, RADIUS + PADDING / 2.0, theme.grid.at(60).over(theme.background));
        self.page.scene.class(&["heading"]);
        let lines = self.page.wrap(name, area.right - area.left - PADDING, Weight::Bold, 1);
        self.page.write(&lines, (area.left + PADDING, area.top + 3.0), Anchor::Start, (Weight::Bold, theme.muted));
    }

    /// `heights` are those of the head, of the room for slabs, and of the footer.
    fn draw_node(&mut self, node: &Node, area: Area, (head, slabs, footer): (f64, f64, f64)) {
        let theme = self.page.theme;
        self.page.scene.row(Some(&node.name));
        self.page.scene.class(&[if node.is_stressed { "stress" } else { "node" }]);
        self.page.scene.fill_rounded(area, RADIUS, if node.is_stressed { theme.stress() } else { theme.background });

        let x = area.left.midpoint(area.right);
        let [name, trouble, remarks] = self.wrap_head(node);
        let mut ink = if node.is_absent { theme.muted } else { theme.ink };
        if let Some(paint) = &node.trouble {
            let bottom = area.top + self.page.line * (name.len() + trouble.len()) as f64 + 3.0;
            self.page.fill_solid(Area { bottom, ..area }, RADIUS, &paint.without_meaning());
            ink = paint.color.text_on();
        }
        self.page.scene.class(&["node-line"]);
        self.page.outline(area, 2.0, theme.line, node.is_absent);

        self.page.scene.class(&["name"]);
        let y = self.page.write(&name, (x, area.top + 3.0), Anchor::Middle, (Weight::Bold, ink));
        let y = self.page.write(&trouble, (x, y), Anchor::Middle, (Weight::Regular, ink));
        self.page.scene.class(&["aside"]);
        self.page.write(&remarks, (x, y), Anchor::Middle, (Weight::Regular, theme.note()));
        let lines = self.wrap_footer(node);
        let floor = area.bottom - footer;
        self.page.write(&lines, (x, floor + 3.0), Anchor::Middle, (Weight::Regular, theme.muted));

        let left = area.left + PADDING;
        let top = area.top + head;
        for (pod, tile) in self.place_tiles(node) {
            let tile = Area::new(left + tile.left, top + tile.top, left + tile.right, top + tile.bottom);
            self.draw_pod(pod, tile);
        }
        self.draw_slabs(node, Area::new(left, floor - slabs, area.right - PADDING, floor));
        self.page.scene.row(None);
    }

    fn draw_slabs(&mut self, node: &Node, room: Area) {
        let full = self.full.max(1) as f64;
        let height = |request: u64| (room.bottom - room.top) * (request as f64 / full).min(1.0);
        if node.capacity > 0 {
            self.page.scene.class(&["capacity"]);
            self.page.scene.rectangle(Area { top: room.bottom - height(node.capacity), ..room }, self.page.theme.band);
            if node.capacity <= self.full {
                let y = room.bottom - height(node.capacity);
                self.page.scene.dashed_across(y, room.left, room.right, 1.5, self.page.theme.line);
            }
        }

        let mut y = room.bottom;
        for pod in node.pods.iter().filter(|pod| pod.request > 0) {
            let top = y - height(pod.request);
            self.draw_pod(pod, Area { top: (top + 2.0).min(top.midpoint(y)), bottom: y, ..room });
            y = top;
        }
    }

    fn draw_pod(&mut self, pod: &Pod, area: Area) {
        let theme = self.page.theme;
        let width = area.right - area.left;
        let height = area.bottom - area.top;
        let mut lines = self.wrap_pod(pod, width);
        lines.truncate(((height + self.page.size * 0.25) / self.page.line) as usize);
        let has_name = !lines.is_empty() && width > self.page.size * 3.0;

        let state = self.page.translate(&pod.paint.meaning);
        if !has_name {
            self.page.fill_solid(area, 0.0, &pod.paint);
        } else if lines.iter().flat_map(|line| line.split(" · ")).any(|part| part == state) {
            self.page.fill(area, &pod.paint.without_meaning());
        } else {
            self.page.fill(area, &pod.paint);
        }
        if let Some(stripe) = &pod.stripe {
            let inset = if has_name { POD_GAP } else { 0.0 };
            let band = Area::new(area.left + inset, area.top, area.left + STRIPE + inset / 2.0, area.bottom);
            self.page.fill_solid(band.grown(0.0, -1.5 * inset), inset, stripe);
        }
        if pod.is_stressed || pod.is_new {
            self.page.scene.class(&["outline"]);
            self.page.outline(
                area.grown(-1.0, -1.0),
                2.5,
                if pod.is_stressed { theme.note() } else { theme.ink },
                false,
            );
        }
        if pod.is_new && !pod.is_stressed {
            self.page.explain(Sample::Outline, "new here");
        }
        if has_name {
            self.page.scene.class(&["bar-label"]);
            let weight = Weight::Regular;
            self.page.write_centered(&lines, Area { left: area.left + STRIPE, ..area }, (weight, theme.ink));
        } else {
            self.page.scene.hint(area, self.page.translate(&pod.name));
        }
    }

    fn describe(&self, moment: &Moment) -> String {
        const NAMED: usize = 8;
        let say = |text: &String| self.page.translate(text);
        let with = |name: &String, details: Vec<String>| match details.is_empty() {
            true => say(name),
            false => format!("{} ({})", say(name), details.join(", ")),
        };
        let describe_node = |zone: &String, node: &Node| {
            let facts = [zone].into_iter().chain(node.trouble.as_ref().map(|it| &it.meaning)).chain(&node.remarks);
            let pods = node.pods.iter().map(|pod| with(&pod.name, pod.details.iter().map(say).collect()));
            let mut pods = match node.pods.len() {
                1..=NAMED => pods.collect::<Vec<_>>().join(", "),
                number => say(&format!("{number} pods")),
            };
            for device in node.devices.iter().take(NAMED) {
                pods += &format!(", {}", with(&device.name, device.details.iter().map(say).collect()));
            }
            format!("{}: {pods}", with(&node.name, facts.filter(|it| !it.is_empty()).map(say).collect()))
        };

        let zones = self.nesting.zones.iter();
        let nodes = zones.flat_map(|(zone, nodes)| moment.nodes[nodes.clone()].iter().map(move |node| (zone, node)));
        let nodes = nodes.take(3 * NAMED).map(|(zone, node)| describe_node(zone, node)).collect::<Vec<_>>().join("; ");
        if moment.heading.is_empty() { nodes } else { format!("{}. {nodes}", say(&moment.heading)) }
    }
}
