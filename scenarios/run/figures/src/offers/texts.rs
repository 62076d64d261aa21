//! The request of a picture as the texts that an author pastes.

use wavetank_reports::pictures::Kind;

use super::Offer;
use crate::chart_request::AnyKind;
use crate::figure_text::{Syntax, list_keys};

impl Offer {
    /// Whether it is the chart of what has changed, which a description without `kind` draws.
    pub fn is_default(&self) -> bool {
        self.request.kind.is_none() && self.request.chosen_kind() == AnyKind::Still(Kind::Timeline)
    }

    /// A statement of a script.
    pub fn write_call(&self) -> String {
        format!("chart(#{{ {} }});", list_keys(&self.request, Syntax::Script).join(", "))
    }

    /// A directive of a lesson.
    pub fn write_directive(&self) -> String {
        // A heading must not end the comment.
        let keys = list_keys(&self.request, Syntax::Script).join(", ").replace("-->", "--\\u003e");
        format!("<!-- wavetank: chart: {keys} -->")
    }

    /// The content of a TOML file.
    pub fn write_file(&self) -> String {
        list_keys(&self.request, Syntax::Toml).join("\n")
    }

    /// The table `picture` of a course's rule, whose figure begins with its section anyway.
    pub fn write_rule_table(&self) -> String {
        let mut request = self.request.clone();
        request.description.from = None;
        format!("[course.rules.picture]\n{}", list_keys(&request, Syntax::Toml).join("\n"))
    }
}
