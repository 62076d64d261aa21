//! The logical structure of a PDF file, which screen readers follow: a figure with its alternative text, or a
//! paragraph, for each layer of a page.

use pdf_writer::types::StructRole;
use pdf_writer::writers::{Catalog, StructTreeRoot};
use pdf_writer::{Content, Finish, Name, Pdf, Ref, TextStr};

use super::Scene;

#[derive(Default)]
pub(super) struct Tags<'a> {
    pages: Vec<TaggedPage<'a>>,
    /// The scenes of the page that is being painted. The index of a scene is the identifier of its marked content.
    open: Vec<&'a Scene>,
}

struct TaggedPage<'a> {
    page: Ref,
    scenes: Vec<&'a Scene>,
}

impl<'a> Tags<'a> {
    /// Begins the marked content of a scene, which the caller ends. A scene without words is decoration.
    pub fn begin_scene(&mut self, content: &mut Content, scene: &'a Scene) {
        if scene.description.is_empty() && scene.texts.is_empty() {
            content.begin_marked_content(Name(b"Artifact"));
            return;
        }
        let tag = if scene.description.is_empty() { Name(b"P") } else { Name(b"Figure") };
        content.begin_marked_content_with_properties(tag).properties().identify(self.open.len() as i32);
        self.open.push(scene);
    }

    /// Returns the key of the page in the tree of parents.
    pub fn end_page(&mut self, page: Ref) -> i32 {
        self.pages.push(TaggedPage { page, scenes: std::mem::take(&mut self.open) });
        self.pages.len() as i32 - 1
    }

    /// Writes the structure, and returns its root.
    pub fn write(&self, file: &mut Pdf, next: &mut Ref) -> Ref {
        let root = next.bump();
        let document = next.bump();
        let mut elements = Vec::new();
        let mut parents = Vec::new();
        for page in &self.pages {
            let own = page.write_elements(file, next, document);
            let list = next.bump();
            file.indirect(list).array().items(own.iter().copied());
            parents.push(list);
            elements.extend(own);
        }
        file.struct_element(document).kind(StructRole::Document).parent(root).children().items(elements);

        let mut tree = file.indirect(root).start::<StructTreeRoot<'_>>();
        tree.child(document);
        let mut parent_tree = tree.parent_tree();
        let mut numbers = parent_tree.nums();
        for (key, list) in (0..).zip(parents) {
            numbers.insert(key, list);
        }
        numbers.finish();
        parent_tree.finish();
        tree.finish();
        root
    }

    pub fn announce(catalog: &mut Catalog<'_>, root: Ref) {
        catalog.pair(Name(b"StructTreeRoot"), root);
        catalog.mark_info().marked(true);
    }
}

impl TaggedPage<'_> {
    fn write_elements(&self, file: &mut Pdf, next: &mut Ref, parent: Ref) -> Vec<Ref> {
        let mut elements = Vec::new();
        for (identifier, scene) in (0..).zip(&self.scenes) {
            let id = next.bump();
            let mut element = file.struct_element(id);
            if scene.description.is_empty() {
                element.kind(StructRole::P);
            } else {
                element.kind(StructRole::Figure).alt(TextStr(&scene.description));
            }
            element.parent(parent).page(self.page).children().marked_content_id(identifier);
            elements.push(id);
        }
        elements
    }
}
