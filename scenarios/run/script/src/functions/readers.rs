//! Registers methods that only read a map or an array.

use std::any::TypeId;
use std::sync::Arc;

use rhai::{Dynamic, FuncRegistration, Module, NativeCallContext, RhaiFunc};

use crate::errors::Fallible;

/// Like `Engine::register_raw_fn`, whose methods count as changes: after `groups[name].get(key)`, Rhai would measure
/// all of `groups` again.
pub(super) fn add_reader(
    module: &mut Module,
    name: &str,
    types: [TypeId; 2],
    read: impl Fn(&NativeCallContext<'_>, &mut [&mut Dynamic]) -> Fallible<Dynamic> + Send + Sync + 'static,
) {
    let func = Arc::new(move |context: Option<NativeCallContext<'_>>, args: &mut [&mut Dynamic]| {
        read(&context.expect("the method is registered with a context"), args)
    });
    let method = RhaiFunc::Method { func, has_context: true, is_pure: true, const_compat: false, is_volatile: true };
    FuncRegistration::new(name).set_into_module_raw(module, types, method);
}
