//! Quantities: `quantity('1.5Gi').isGreaterThan(quantity('1G'))`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/cel/{quantity,library/quantity}.go,
//! staging/src/k8s.io/apimachinery/pkg/api/resource/quantity.go (AsInt64).

use std::cmp::Ordering;

use cel::common::types::{INT_TYPE, STRING_TYPE, Type};
use cel::{DeclarationError, Env, ExecutionError, Value};

use super::library::{Outcome, cel_type, failed, function, integer, method, on_values, own, text};
use objects::quantity::{Format, Quantity as Amount};

#[derive(Clone, Copy, Debug)]
struct Quantity {
    amount: Amount,
    /// Whether it was written with a fraction of the unit, even one without a value (`1000m`): such a quantity has no
    /// integer form.
    fraction: bool,
}

cel_type!(Quantity, "kubernetes.Quantity");

impl PartialEq for Quantity {
    fn eq(&self, other: &Self) -> bool {
        self.amount == other.amount
    }
}

impl Eq for Quantity {}

impl From<Quantity> for Value {
    fn from(quantity: Quantity) -> Value {
        Value::Opaque(std::sync::Arc::new(quantity))
    }
}

pub(super) fn add(env: &mut Env) -> Result<(), DeclarationError> {
    let this = || Type::new_opaque_type("kubernetes.Quantity");
    function(env, "quantity", &[STRING_TYPE], on_values!(|args| Ok(parsed(text(args, 0)?)?.into())))?;
    function(env, "isQuantity", &[STRING_TYPE], on_values!(|args| Ok(parsed(text(args, 0)?).is_ok().into())))?;
    function(env, "sign", &[this()], on_values!(sign))?;
    method(
        env,
        "isGreaterThan",
        this(),
        &[this()],
        on_values!(|args| Ok((compared(args)? == Ordering::Greater).into())),
    )?;
    method(env, "isLessThan", this(), &[this()], on_values!(|args| Ok((compared(args)? == Ordering::Less).into())))?;
    method(env, "compareTo", this(), &[this()], on_values!(|args| Ok((compared(args)? as i64).into())))?;
    method(env, "asApproximateFloat", this(), &[], on_values!(approximate))?;
    method(env, "asInteger", this(), &[], on_values!(as_integer))?;
    method(env, "isInteger", this(), &[], on_values!(|args| Ok(whole(own(args, 0)?).is_some().into())))?;
    for other in [this(), INT_TYPE] {
        method(
            env,
            "add",
            this(),
            std::slice::from_ref(&other),
            on_values!(|args| combined(args, Amount::saturating_add)),
        )?;
        method(env, "sub", this(), &[other], on_values!(|args| combined(args, Amount::saturating_sub)))?;
    }
    Ok(())
}

pub(super) fn read_value(text: &str) -> Result<Value, ExecutionError> {
    Ok(parsed(text)?.into())
}

fn parsed(text: &str) -> Result<Quantity, ExecutionError> {
    let amount = Amount::parse(text).map_err(failed)?;
    let (number, suffix) = text.split_at(text.find(|c: char| c.is_ascii_alphabetic()).unwrap_or(text.len()));
    let decimals = number.split_once('.').map_or(0, |(_, decimals)| decimals.len() as i64);
    let exponent = match suffix {
        "n" => -9,
        "u" => -6,
        "m" => -3,
        "" => 0,
        _ if suffix.ends_with('i') => 0,
        _ => match suffix.strip_prefix(['e', 'E']).filter(|power| !power.is_empty()) {
            Some(power) => power.parse().unwrap_or(0),
            None => "kMGTPE".find(suffix).map_or(0, |place| 3 * (place as i64 + 1)),
        },
    };
    Ok(Quantity { amount, fraction: decimals > exponent })
}

/// The number as an integer, if it has one.
fn whole(quantity: &Quantity) -> Option<i64> {
    let units = quantity.amount.nanos() / 1_000_000_000;
    i64::try_from(units).ok().filter(|_| !quantity.fraction && quantity.amount.nanos() % 1_000_000_000 == 0)
}

fn as_integer(args: &[Value]) -> Outcome {
    whole(own(args, 0)?).map(Value::Int).ok_or_else(|| failed("cannot convert value to integer"))
}

fn sign(args: &[Value]) -> Outcome {
    Ok(Value::Int(own::<Quantity>(args, 0)?.amount.nanos().signum() as i64))
}

fn approximate(args: &[Value]) -> Outcome {
    Ok(Value::Float(own::<Quantity>(args, 0)?.amount.nanos() as f64 / 1e9))
}

fn compared(args: &[Value]) -> Result<Ordering, ExecutionError> {
    Ok(own::<Quantity>(args, 0)?.amount.cmp(&own::<Quantity>(args, 1)?.amount))
}

fn combined(args: &[Value], by: fn(Amount, Amount) -> Amount) -> Outcome {
    let one = own::<Quantity>(args, 0)?;
    let other = match integer(args, 1) {
        Ok(number) => Quantity { amount: Amount::from_value(number, Format::DecimalExponent), fraction: false },
        Err(_) => *own::<Quantity>(args, 1)?,
    };
    Ok(Quantity { amount: by(one.amount, other.amount), fraction: one.fraction || other.fraction }.into())
}
