//! Converts Kubernetes quantities to numbers.

use rhai::Dynamic;
use wavetank_engine::objects::quantity::Quantity;

use super::{Call, Chapter, Function, Group, Receiver, Returns};
use crate::errors::{Fallible, Problem};
use crate::evidence::missing::report_missing;

pub(super) const FUNCTIONS: &[Function] = &[Function {
    name: "quantity",
    group: Group::Prose,
    signatures: &["quantity(text)"],
    summary: "Converts a Kubernetes quantity such as `\"250m\"` or `\"512Mi\"` to a number of cores or bytes, so that \
        you can compare it. As in Kubernetes, the number is rounded up to a thousandth.",
    example: "print(quantity(\"250m\"));\nprint(quantity(\"1Gi\") > quantity(\"512Mi\"));",
    receiver: Receiver::None,
    arity: 1..=1,
    ..Function::new(Chapter::Objects, Returns::Float, convert_quantity)
}];

fn convert_quantity(call: &Call<'_>) -> Fallible<Dynamic> {
    let given = call.arg(0)?;
    if given.is_unit() {
        return Err(report_missing("string", call.context.call_position()));
    }
    let quantity = Quantity::parse(&given.to_string()).map_err(|error| Problem::new(format!("`quantity`: {error}")))?;
    let fits_in_thousandths = quantity.value().checked_mul(1_000).is_some();
    Ok(if fits_in_thousandths { quantity.milli() as f64 / 1e3 } else { quantity.value() as f64 }.into())
}
