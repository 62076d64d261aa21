//! Finds the file with the current call, and analyses it when it is first needed.

use std::sync::Arc;

use rhai::{FnPtr, NativeCallContext};

use super::{Host, Shared, borrow};
use crate::imports::lock;
use crate::reading::text::Text;

/// The name of the file with the current call.
pub(crate) fn source(context: &NativeCallContext<'_>, host: &Host) -> Option<String> {
    let main = host.program.as_ref().map(|program| &*program.main);
    context.call_source().or(main).map(str::to_string)
}

/// The file with the current call; `None` if it is not known.
pub(crate) fn of(context: &NativeCallContext<'_>, host: &Shared) -> Option<Arc<Text>> {
    let (name, program) = {
        let host = borrow(host);
        let name = source(context, &host)?;
        if let Some(text) = host.reading.texts.get(&name) {
            return Some(text.clone());
        }
        (name, host.program.clone()?)
    };
    let ast = match *name == *program.main {
        true => program.ast.clone(),
        false => {
            let text = lock(&program.texts).get(&name)?.clone();
            Arc::new(context.engine().compile(text).ok()?)
        }
    };
    let text = Arc::new(Text::new(name.clone(), ast));
    borrow(host).reading.texts.insert(name, text.clone());
    Some(text)
}

/// Whether a condition, an argument of the current call, depends only on stored objects.
pub(crate) fn only_reads(context: &NativeCallContext<'_>, host: &Shared, condition: &FnPtr) -> bool {
    of(context, host).is_some_and(|text| text.only_reads(condition))
}
