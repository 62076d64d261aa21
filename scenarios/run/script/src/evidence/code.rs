//! Writes an expression of a script as short text. Rhai keeps only the start of each expression, and not its end.

use rhai::{ASTFlags, Expr, FnCallExpr};

/// A longer text is left out, and not cut, because a part of a password could no longer be recognised. [bytes]
const MAX_LITERAL: usize = 40;

/// `pods().filter(…).len() * 2`
pub(crate) fn write_code(expression: &Expr) -> String {
    match expression {
        Expr::Variable(variable, ..) => variable.1.to_string(),
        Expr::Property(property, _) => property.2.to_string(),
        Expr::ThisPtr(_) => "this".to_owned(),
        Expr::Unit(_) => "()".to_owned(),
        Expr::BoolConstant(value, _) => value.to_string(),
        Expr::IntegerConstant(value, _) => value.to_string(),
        Expr::FloatConstant(value, _) => value.to_string(),
        Expr::StringConstant(text, _) if text.len() <= MAX_LITERAL => format!("{text:?}"),
        Expr::FnCall(call, _) | Expr::MethodCall(call, _) => write_call(call),
        Expr::Coalesce(parts, _) => format!("({})", Vec::from_iter(parts.iter().map(write_code)).join(" ?? ")),
        Expr::Dot(parts, ..) | Expr::Index(parts, ..) => write_operand(&parts.lhs) + write_links(expression).as_str(),
        _ => "…".to_owned(),
    }
}

pub(crate) fn write_call(call: &FnCallExpr) -> String {
    let name = &call.name;
    match &call.args[..] {
        // Rhai turns `a in b` into this call.
        [list, item] if name == "contains" => format!("{} in {}", write_operand(item), write_operand(list)),
        [only] if call.is_operator_call() => format!("{name}{}", write_operand(only)),
        [left, right] if call.is_operator_call() => format!("{} {name} {}", write_operand(left), write_operand(right)),
        arguments => format!("{name}({})", Vec::from_iter(arguments.iter().map(write_code)).join(", ")),
    }
}

fn write_operand(operand: &Expr) -> String {
    match operand {
        Expr::FnCall(call, _) if call.is_operator_call() && call.args.len() == 2 => format!("({})", write_call(call)),
        other => write_code(other),
    }
}

/// What follows the start of a chain, which Rhai nests to the right.
fn write_links(chain: &Expr) -> String {
    let (Expr::Dot(parts, flags, _) | Expr::Index(parts, flags, _)) = chain else { return String::new() };
    let (content, rest) = match &parts.rhs {
        Expr::Dot(next, ..) | Expr::Index(next, ..) if !flags.contains(ASTFlags::BREAK) => {
            (write_code(&next.lhs), write_links(&parts.rhs))
        }
        last => (write_code(last), String::new()),
    };
    if matches!(chain, Expr::Dot(..)) { format!(".{content}{rest}") } else { format!("[{content}]{rest}") }
}
