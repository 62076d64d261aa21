//! Decides which values the message of a failure may show.
//!
//! A mask finds `correct-horse`, but not the result of `password.to_upper()`. So once a script has read a Secret,
//! a text is shown only if the script has not computed it: the text is a literal, or is what the cluster has returned.

use std::collections::BTreeSet;

use import::SecretMask;
use rhai::{AST, ASTNode, Array, Dynamic, Expr, ImmutableString, Map};

/// A smaller number is far more likely a count than a parsed PIN.
const SMALLEST_PIN: f64 = 100.0;

/// The texts that a script has not computed.
#[derive(Default)]
pub(crate) struct OriginalTexts(BTreeSet<ImmutableString>);

#[derive(Clone, Copy)]
pub(crate) struct Screen<'a> {
    pub mask: &'a SecretMask,
    /// `None` while the script has had no Secret, so that it cannot have computed anything from one.
    pub originals: Option<&'a OriginalTexts>,
    /// Whether the value of some Secret is a number.
    pub has_numeric_secret: bool,
}

impl<'a> Screen<'a> {
    /// Hides the values of Secrets only as they are stored.
    pub fn of_mask(mask: &'a SecretMask) -> Self {
        Screen { mask, originals: None, has_numeric_secret: false }
    }

    pub fn is_original(&self, text: &str) -> bool {
        text.trim().is_empty() || self.originals.is_none_or(|originals| originals.0.contains(text.trim()))
    }

    /// The mask hides a value of one or two characters only if that is the whole text, and commands add a line break.
    pub fn show_text(&self, text: &str) -> String {
        // Nearly any script has some single character as a literal, and a list of them would spell out the value.
        let is_character = self.originals.is_some() && text.trim().chars().count() == 1;
        if is_character || !self.is_original(text) {
            return SecretMask::HIDDEN.to_owned();
        }
        let (content, end) = text.split_at(text.trim_end().len());
        self.mask.hide(content) + end
    }

    /// `text` is the number as the message would write it.
    pub fn show_number(&self, number: f64, text: &str) -> String {
        if number.abs() < SMALLEST_PIN {
            return text.to_owned();
        }
        if self.has_numeric_secret && !self.is_original(text) {
            return SecretMask::HIDDEN.to_owned();
        }
        self.mask.hide(text)
    }
}

impl OriginalTexts {
    pub fn of_literals(ast: &AST) -> Self {
        let mut texts = OriginalTexts::default();
        ast.walk(&mut |path| {
            match path.last() {
                Some(ASTNode::Expr(Expr::StringConstant(text, _))) => texts.add_text(text),
                Some(ASTNode::Expr(Expr::IntegerConstant(number, _))) => texts.add_text(&number.to_string()),
                Some(ASTNode::Expr(Expr::Map(entries, _))) => {
                    // Rhai keeps all keys in this map, and also the constant values, which the walk does not reach.
                    for (key, constant) in &entries.1 {
                        texts.add_text(key);
                        texts.add_value(constant);
                    }
                }
                _ => {}
            }
            true
        });
        texts
    }

    pub fn add_value(&mut self, value: &Dynamic) {
        visit_texts(value, &mut |text| self.add_text(text));
    }

    /// `trim` hides nothing, and nearly every script applies it to the output of a command.
    fn add_text(&mut self, text: &str) {
        self.0.insert(text.trim().into());
    }
}

/// Visits the texts, keys and integers of a value.
pub(super) fn visit_texts(value: &Dynamic, visit: &mut dyn FnMut(&str)) {
    if let Some(text) = value.read_lock::<ImmutableString>() {
        visit(&text);
    } else if let Ok(number) = value.as_int() {
        visit(&number.to_string());
    } else if let Some(items) = value.read_lock::<Array>() {
        for item in items.iter() {
            visit_texts(item, visit);
        }
    } else if let Some(fields) = value.read_lock::<Map>() {
        for (key, field) in fields.iter() {
            visit(key);
            visit_texts(field, visit);
        }
    }
}
