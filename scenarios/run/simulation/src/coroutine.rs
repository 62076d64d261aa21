//! Coroutines: a program suspends where it makes a request and continues there with the answer.
//!
//! kubectl and etcdctl are straight-line programs. Their state is the list of answers so far, so a process is a plain
//! value, and any copy of it can be replayed from its start with that list. Replaying for each answer would make the
//! n-th one cost n steps. A process therefore also keeps its stack, as a cache: a copy starts without it and replays
//! once. WebAssembly has no second stack, so there every answer is replayed.

use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use self::stack::Stack;

/// Whether programs can be suspended on this platform.
pub const IS_AVAILABLE: bool = !cfg!(target_family = "wasm");

/// Size of a program's stack. Only touched pages use memory. [machine words]
const STACK: usize = 0x4_0000;

/// The program's end of the channel: `Q` is a question or the final result, `A` an answer.
pub struct Port<Q, A>(Arc<Mutex<Exchange<Q, A>>>);

/// Values passed between the two stacks.
struct Exchange<Q, A> {
    asked: Option<Q>,
    answer: Option<A>,
}

impl<Q, A> Port<Q, A> {
    fn exchange<T>(&self, take: impl FnOnce(&mut Exchange<Q, A>) -> T) -> T {
        take(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Suspends until the answer arrives; `None` means that the program is cancelled and has to return. Only the
    /// program may call this, from any depth.
    pub fn ask(&self, asked: Q) -> Option<A> {
        self.exchange(|exchange| exchange.asked = Some(asked));
        Stack::suspend();
        self.exchange(|exchange| exchange.answer.take())
    }
}

impl<Q, A> Clone for Port<Q, A> {
    fn clone(&self) -> Self {
        Port(self.0.clone())
    }
}

/// A suspended program, if any.
pub struct Coroutine<Q, A>(Option<(Stack, Port<Q, A>)>);

impl<Q: Send + 'static, A: Send + 'static> Coroutine<Q, A> {
    /// Runs a program up to its first question or its end; `None` without [`IS_AVAILABLE`].
    pub fn start(&mut self, program: impl FnOnce(&Port<Q, A>) -> Q + Send + 'static) -> Option<Q> {
        self.start_on(STACK, program)
    }

    /// The same with a given stack size. [machine words]
    pub fn start_on(&mut self, stack: usize, program: impl FnOnce(&Port<Q, A>) -> Q + Send + 'static) -> Option<Q> {
        self.give_up();
        let port = Port(Arc::new(Mutex::new(Exchange { asked: None, answer: None })));
        let inside = port.clone();
        let stack = Stack::new(stack, move || {
            let end = program(&inside);
            inside.exchange(|exchange| exchange.asked = Some(end));
        })?;
        self.0 = Some((stack, port));
        self.go_on()
    }

    /// Answers the current question and runs the program up to the next one or its end; `None` if no program is
    /// suspended.
    pub fn answer(&mut self, answer: A) -> Option<Q> {
        let (_, port) = self.0.as_ref()?;
        port.exchange(|exchange| exchange.answer = Some(answer));
        self.go_on()
    }

    fn go_on(&mut self) -> Option<Q> {
        let (stack, port) = self.0.as_mut()?;
        stack.resume();
        let asked = port.exchange(|exchange| exchange.asked.take());
        if stack.is_done() {
            self.0 = None;
        }
        asked
    }
}

impl<Q, A> Coroutine<Q, A> {
    /// Cancels the program and frees its stack.
    pub fn give_up(&mut self) {
        if let Some((mut stack, _)) = self.0.take() {
            stack.resume();
        }
    }
}

impl<Q, A> Default for Coroutine<Q, A> {
    fn default() -> Self {
        Coroutine(None)
    }
}

impl<Q, A> Clone for Coroutine<Q, A> {
    fn clone(&self) -> Self {
        Coroutine::default()
    }
}

impl<Q, A> Drop for Coroutine<Q, A> {
    fn drop(&mut self) {
        self.give_up();
    }
}

impl<Q, A> fmt::Debug for Coroutine<Q, A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(if self.0.is_some() { "Coroutine(waiting)" } else { "Coroutine(none)" })
    }
}

#[cfg(not(target_family = "wasm"))]
mod stack {
    use generator::{Generator, Gn};

    pub struct Stack(Generator<'static, (), ()>);

    impl Stack {
        pub fn new(size: usize, program: impl FnOnce() + Send + 'static) -> Option<Stack> {
            Some(Stack(Gn::<()>::new_opt(size, program)))
        }

        #[expect(
            deprecated,
            reason = "the newer way wants a reference that a script's functions cannot hold; what is yielded has one type"
        )]
        pub fn suspend() {
            generator::yield_with(());
        }

        pub fn resume(&mut self) {
            self.0.resume();
        }

        pub fn is_done(&self) -> bool {
            self.0.is_done()
        }
    }
}

#[cfg(target_family = "wasm")]
mod stack {
    pub enum Stack {}

    impl Stack {
        pub fn new(_size: usize, _program: impl FnOnce() + Send + 'static) -> Option<Stack> {
            None
        }

        pub fn suspend() {}

        pub fn resume(&mut self) {}

        pub fn is_done(&self) -> bool {
            match *self {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn adding(port: &Port<u32, u32>) -> u32 {
        let mut sum = 0;
        while sum < 10 {
            let Some(more) = port.ask(sum) else { return 100 };
            sum += more;
        }
        sum
    }

    #[test]
    fn a_program_goes_on_where_it_asked() {
        let mut coroutine = Coroutine::default();
        assert_eq!(coroutine.answer(1), None);
        assert_eq!(coroutine.start(adding), Some(0));
        assert_eq!((coroutine.answer(4), coroutine.clone().answer(4), coroutine.answer(6)), (Some(4), None, Some(10)));
        assert_eq!(coroutine.answer(1), None);
    }

    #[test]
    fn a_program_that_is_given_up_frees_what_it_holds() {
        let held = Arc::new(());
        let mut coroutine = Coroutine::default();
        let inside = held.clone();
        coroutine.start(move |port| {
            let result = adding(port);
            drop(inside);
            result
        });
        assert_eq!(Arc::strong_count(&held), 2);
        drop(coroutine);
        assert_eq!(Arc::strong_count(&held), 1);
    }
}
