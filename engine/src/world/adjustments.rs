//! Changes to a run that has begun: its seed, its scripts, the speed of an API server, and its trace.

use std::sync::Arc;

use super::World;
use kernel::Seed;
use protocol::process::Process;
use protocol::scripted::Scripts;
use protocol::trace::Record;

impl World {
    /// Replaces the seed of all random streams, to explore other outcomes on a clone.
    pub fn reseed(&mut self, seed: u64) {
        self.count_skipped_beats();
        Arc::make_mut(&mut self.setup).seed = Seed(seed);
    }

    /// Replaces the functions written in scripts.
    pub fn set_scripts(&mut self, scripts: Arc<dyn Scripts>) {
        Arc::make_mut(&mut self.setup).scripts = scripts;
    }

    /// Sets how long an API server's work takes, in percent of the latency profile: 200 is twice as long.
    pub fn slow_api_server(&mut self, number: u8, hundredths: u64) {
        self.disturb_process(Process::ApiServer(number));
        if let Some(server) = self.apiservers.get_mut(usize::from(number)) {
            server.change_slowness(hundredths, self.now);
            self.plan_api_work(number);
        }
    }

    /// Removes the records so far, for example those before a script begins; the fingerprint and the ids continue.
    pub fn forget_trace(&mut self) {
        self.trace.forget();
    }

    /// Removes the oldest `count` records from the trace and returns them.
    pub fn drain_trace(&mut self, count: usize) -> impl Iterator<Item = Record> + '_ {
        self.trace.drain(count)
    }
}
