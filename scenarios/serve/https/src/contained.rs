//! A panic while a response is made costs only that response.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::mpsc::Sender;
use std::task::Poll;

use panics::Crash;

use super::Message;

/// Does the work, or returns its panic, which the simulation gets as well to show it.
pub fn now<T>(simulation: &Sender<Message>, work: impl FnOnce() -> T) -> Result<T, Crash> {
    // If the simulation is over, there is nothing to show.
    panics::contain(work).inspect_err(|crash| drop(simulation.send(Message::Crashed(crash.clone()))))
}

/// The same for work that waits.
pub async fn awaited<T>(simulation: Sender<Message>, work: impl Future<Output = T>) -> Result<T, Crash> {
    let mut work = pin!(work);
    poll_fn(|context| match now(&simulation, || work.as_mut().poll(context)) {
        Ok(poll) => poll.map(Ok),
        Err(crash) => Poll::Ready(Err(crash)),
    })
    .await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_after_a_wait_is_returned_and_passed_on() {
        let (simulation, messages) = std::sync::mpsc::channel();
        let runtime = tokio::runtime::Builder::new_current_thread().build().unwrap();
        assert_eq!(runtime.block_on(awaited(simulation.clone(), async { 7 })), Ok(7));
        let work = async {
            tokio::task::yield_now().await;
            panic!("no table")
        };
        let crash = runtime.block_on(awaited(simulation, work)).unwrap_err();
        assert!(crash.cause.starts_with("no table"), "{crash}");
        assert!(matches!(messages.try_recv(), Ok(Message::Crashed(shown)) if shown == crash));
    }
}
