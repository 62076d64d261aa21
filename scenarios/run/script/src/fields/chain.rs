//! A chain such as `pods()[0].spec?.nodeName` as a list of links. Rhai nests them to the right.

use rhai::{ASTFlags, BinaryExpr, Expr, Position};

/// A property, an index or a call of a method.
#[derive(Clone)]
pub(super) struct Link {
    pub content: Expr,
    /// Whether it is written with `?`.
    pub is_optional: bool,
    pub is_index: bool,
    pub position: Position,
}

impl Link {
    /// The name or index that it reads, if that can be evaluated a second time.
    pub fn to_key(&self) -> Option<Expr> {
        match &self.content {
            Expr::Property(property, position) => Some(Expr::StringConstant(property.2.clone(), *position)),
            Expr::StringConstant(..) | Expr::IntegerConstant(..) | Expr::Variable(..) => Some(self.content.clone()),
            _ => None,
        }
    }
}

/// Whether the owner of a field can be looked at without evaluating or copying it.
pub(crate) fn is_in_scope(owner: &Expr) -> bool {
    match owner {
        Expr::Variable(variable, ..) => variable.2.is_empty(),
        other => matches!(other, Expr::ThisPtr(_)),
    }
}

/// Returns the expression with which a chain begins, and its links.
pub(super) fn split(chain: Expr) -> (Expr, Vec<Link>) {
    let is_index = matches!(chain, Expr::Index(..));
    let (Expr::Dot(parts, flags, position) | Expr::Index(parts, flags, position)) = chain else {
        return (chain, Vec::new());
    };
    // This flag tells `a[b.c]` from `a[b].c`.
    let (content, mut links) = if flags.contains(ASTFlags::BREAK) { (parts.rhs, Vec::new()) } else { split(parts.rhs) };
    links.insert(0, Link { content, is_optional: flags.contains(ASTFlags::NEGATED), is_index, position });
    (parts.lhs, links)
}

/// The reverse of [`split`].
pub(super) fn join(root: Expr, mut links: Vec<Link>) -> Expr {
    if links.is_empty() {
        return root;
    }
    let link = links.remove(0);
    let mut flags = ASTFlags::empty();
    flags.set(ASTFlags::NEGATED, link.is_optional);
    flags.set(ASTFlags::BREAK, link.is_index && links.is_empty());

    let parts = Box::new(BinaryExpr { lhs: root, rhs: join(link.content, links) });
    if link.is_index { Expr::Index(parts, flags, link.position) } else { Expr::Dot(parts, flags, link.position) }
}
