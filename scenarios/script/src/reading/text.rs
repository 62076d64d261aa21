//! The files of a script with the results of their static analysis.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use rhai::{AST, FnPtr, NativeCallContext, Position};

use super::super::host::{Host, Shared, borrow};
use super::super::imports::lock;
use super::chains::{self, Spot, spot};
use super::effects::{self, Effects};
use super::predicate::{Predicate, is_still};

/// A file of the script.
pub(crate) struct Text {
    pub name: String,
    pub ast: Arc<AST>,
    /// Calls that can return a listing instead of an array.
    chained: BTreeSet<Spot>,
    /// Functions analysed so far: effects and number of parameters.
    functions: Mutex<BTreeMap<String, (Effects, usize)>>,
}

/// The name of the file with the current call.
pub(super) fn source(context: &NativeCallContext<'_>, host: &Host) -> Option<String> {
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
    let chained = chains::find(&ast);
    let text = Arc::new(Text { name: name.clone(), ast, chained, functions: Mutex::default() });
    borrow(host).reading.texts.insert(name, text.clone());
    Some(text)
}

impl Text {
    /// Whether the list that a call returns is only filtered, counted or tested.
    pub fn is_chained(&self, call: Position) -> bool {
        spot(call).is_some_and(|spot| self.chained.contains(&spot))
    }

    fn function(&self, name: &str) -> (Effects, usize) {
        if let Some(known) = lock(&self.functions).get(name) {
            return *known;
        }
        let parameters = self.ast.iter_functions().find(|function| function.name == name).map(|f| f.params.len());
        let found = parameters.map_or((Effects::Any, 0), |parameters| (effects::of(&self.ast, name), parameters));
        lock(&self.functions).insert(name.to_string(), found);
        found
    }

    /// The identity of a closure whose result depends only on one object; `None` for any other.
    pub fn predicate(&self, closure: &FnPtr) -> Option<Predicate> {
        let (effects, parameters) = self.function(closure.fn_name());
        let plain = effects == Effects::None && parameters <= closure.iter_curry().count() + 1;
        plain.then(|| Predicate::of(closure, &self.name)).flatten()
    }

    /// Whether a condition depends only on stored objects.
    pub fn only_reads(&self, condition: &FnPtr) -> bool {
        self.function(condition.fn_name()).0 < Effects::Any && condition.iter_curry().all(is_still)
    }
}

/// Whether a condition, an argument of the current call, depends only on stored objects.
pub(crate) fn only_reads(context: &NativeCallContext<'_>, host: &Shared, condition: &FnPtr) -> bool {
    of(context, host).is_some_and(|text| text.only_reads(condition))
}
