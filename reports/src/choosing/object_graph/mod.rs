//! Turns objects and the edges between them into a diagram. The objects are those of a run, or manifests.
//!
//! * `selection` – the objects around some others; `words` – labels, summaries and the title.
//! * `broken` – the picture of a broken reference between manifests; `chain` – that of what an object waits for.

mod broken;
mod chain;
pub(crate) mod selection;
pub(crate) mod words;

use std::collections::{BTreeMap, BTreeSet};

use references::{Edge, ObjectName, Relation};

pub use self::broken::BrokenReference;
pub use self::chain::draw_chain;
use crate::layout::chart::phrases::count;
use crate::layout::diagram::Frame;
use crate::layout::diagram::graph::{self, Arrow, Card, Fit, Graph, Look, Style};
use crate::painting::theme::Theme;

/// Limit on the cards of a picture. It also bounds the time of the layout.
const MAX_CARDS: usize = 48;

/// Each edge with the moments at which it exists.
pub(crate) type Edges = BTreeMap<Edge, Vec<bool>>;

pub(crate) struct ObjectGraph {
    /// The heading of each moment.
    pub moments: Vec<String>,
    /// The most important first.
    pub objects: Vec<Object>,
    pub edges: Edges,
}

pub(crate) struct Object {
    pub id: ObjectName,
    pub name: String,
    /// Objects of one family may share a card: `web` for its pods.
    pub family: Option<String>,
    pub looks: Vec<Look>,
    pub is_stressed: bool,
}

impl ObjectGraph {
    /// Merges objects that are alike, and then leaves out the last ones, until the picture fits into its frame.
    pub fn fit_into(&self, frame: &mut Frame, theme: &Theme) -> Graph {
        let arrows = self.list_arrows();
        // Several moments may be too tall together. The author has asked for them, and gets a warning.
        let fits = |graph: &Graph, frame: &Frame, fit: Fit| {
            graph::measure_fit(graph, theme) >= fit && graph::draw(graph, Some(0), frame, theme).height <= frame.height
        };
        if self.objects.len() <= MAX_CARDS {
            let whole = self.build_graph(&Vec::from_iter((0..self.objects.len()).map(|it| vec![it])), &arrows);
            let wants_all = whole.has_legend || frame.height.is_infinite();
            let is_clear = || !is_tangled(&whole) && self.moments.len() == 1 && fits(&whole, frame, Fit::Good);
            if wants_all && fits(&whole, frame, Fit::Tight) || is_clear() {
                return whole;
            }
        }

        let mut groups = self.group_alike(&arrows);
        groups.truncate(MAX_CARDS);
        loop {
            // The last card would be a riddle if all its neighbours had no room.
            while groups.len() > 2 && is_cut_off(&groups, &arrows) {
                groups.pop();
            }
            if let omitted @ 1.. = self.objects.len() - groups.iter().map(Vec::len).sum::<usize>() {
                frame.footnote = format!("Not drawn: {}", count(omitted, "more object"));
            }
            let graph = self.build_graph(&groups, &arrows);
            if groups.len() <= 2 || fits(&graph, frame, Fit::Tight) {
                return graph;
            }
            groups.truncate(groups.len() - groups.len().div_ceil(16));
        }
    }

    /// Between the places of objects. Edges that differ only in their details share an arrow.
    fn list_arrows(&self) -> Vec<Arrow> {
        let places = BTreeMap::from_iter(self.objects.iter().enumerate().map(|(place, it)| (&it.id, place)));
        let mut parallel = BTreeMap::<_, Vec<&Edge>>::new();
        for (edge, is_present) in &self.edges {
            if let Some((from, to)) = places.get(&edge.from).zip(places.get(&edge.to)) {
                parallel.entry((*from, *to, edge.relation, &edge.gap, is_present)).or_default().push(edge);
            }
        }

        let mut arrows = Vec::new();
        for ((from, to, relation, gap, is_present), edges) in parallel {
            let style = Style {
                label: words::write_label(&edges),
                is_broken: gap.is_some(),
                points_up: selection::points_up(relation),
                is_present: is_present.clone(),
            };
            arrows.push(Arrow { from, to, style });
        }
        arrows
    }

    /// Objects are alike if they have the same family, states and arrows.
    fn group_alike(&self, arrows: &[Arrow]) -> Vec<Vec<usize>> {
        let mut ends = vec![BTreeSet::new(); self.objects.len()];
        for Arrow { from, to, style } in arrows {
            ends[*from].insert((true, to, style));
            ends[*to].insert((false, from, style));
        }

        let mut groups = BTreeMap::<_, Vec<usize>>::new();
        for (place, object) in self.objects.iter().enumerate() {
            let states = Vec::from_iter(object.looks.iter().map(|look| &look.state));
            let family = object.family.as_ref().ok_or(place);
            let key = (&object.id.kind, &object.id.namespace, family, states, object.is_stressed, &ends[place]);
            groups.entry(key).or_default().push(place);
        }
        Vec::from_iter(BTreeSet::from_iter(groups.into_values()))
    }

    fn build_graph(&self, groups: &[Vec<usize>], arrows: &[Arrow]) -> Graph {
        let has_legend = self.edges.keys().all(|edge| edge.relation == Relation::Owns);
        let namespaces = BTreeSet::from_iter(groups.iter().map(|group| self.objects[group[0]].id.namespace.as_str()));
        let has_frames = namespaces.len() > 1 || !has_legend && !namespaces.contains("default");

        let mut graph = Graph { moments: self.moments.clone(), has_legend, ..Graph::default() };
        for group in groups {
            let Object { id, name, family, looks, is_stressed } = &self.objects[group[0]];
            let several = count(group.len(), words::name_kind(&id.kind));
            let name = match family {
                Some(family) if group.len() > 1 && !family.is_empty() => format!("{several} of {family}"),
                _ if group.len() > 1 => several,
                _ => name.clone(),
            };
            let is_framed = has_frames && !id.namespace.is_empty();
            let group = if is_framed { format!("namespace {}", id.namespace) } else { String::new() };
            let is_like_pod = matches!(&*id.kind, "" | "Deployment" | "StatefulSet" | "DaemonSet") && !has_legend;
            let sort = if is_like_pod { "Pod".to_owned() } else { id.kind.clone() };
            graph.cards.push(Card { name, group, sort, looks: looks.clone(), is_stressed: *is_stressed });
        }

        let cards = BTreeMap::from_iter(groups.iter().enumerate().map(|(card, group)| (group[0], card)));
        let drawn = BTreeSet::from_iter(groups.iter().flatten());
        let mut omitted = BTreeMap::<(usize, usize), BTreeSet<usize>>::new();
        for arrow in arrows.iter().filter(|arrow| arrow.from != arrow.to) {
            let Some(&from) = cards.get(&arrow.from) else { continue };
            if let Some(&to) = cards.get(&arrow.to) {
                graph.arrows.push(Arrow { from, to, style: arrow.style.clone() });
            } else if !drawn.contains(&arrow.to) {
                for moment in (0..self.moments.len()).filter(|moment| arrow.style.is_present[*moment]) {
                    omitted.entry((from, moment)).or_default().insert(arrow.to);
                }
            }
        }

        // Otherwise a Service whose pods have no room would seem to select none.
        for ((card, moment), targets) in omitted {
            let state = &mut graph.cards[card].looks[moment].state;
            let comma = if state.is_empty() { "" } else { ", " };
            *state = format!("{state}{comma}{} not drawn", count(targets.len(), "arrow"));
        }
        graph
    }
}

/// Whether the last of the groups has arrows, but none that joins it with another of them.
fn is_cut_off(groups: &[Vec<usize>], arrows: &[Arrow]) -> bool {
    let drawn = BTreeSet::from_iter(groups.iter().flatten());
    let last = groups[groups.len() - 1][0];
    let own = Vec::from_iter(arrows.iter().filter(|arrow| arrow.from == last || arrow.to == last));
    !own.is_empty() && !own.iter().any(|arrow| drawn.contains(&arrow.from) && drawn.contains(&arrow.to))
}

/// Whether several cards each lead to several labels, or come from them. Such lines must cross.
fn is_tangled(graph: &Graph) -> bool {
    let mut labels = BTreeMap::<_, BTreeSet<_>>::new();
    for Arrow { from, to, style } in &graph.arrows {
        labels.entry((from, style.points_up)).or_default().insert((None, &style.label));
        labels.entry((to, !style.points_up)).or_default().insert((Some(from), &style.label));
    }
    let mut seen = BTreeSet::new();
    let mut of_pods = labels.iter().filter(|((card, _), _)| graph.cards[**card].sort == "Pod");
    of_pods.any(|(_, own)| own.len() > 1 && !seen.insert(own))
}
