//! Lets an experiment choose among the nodes that a pod's rules allow.

use std::sync::Arc;

use protocol::event::Event;
use scheduler::{SchedulerEvent, Steering};

use super::World;

impl World {
    pub fn steer_schedulers(&mut self, steering: Steering) {
        let was_held = self.steering().is_some_and(|steering| steering.is_held);
        let steering = Arc::new(steering);
        for number in 0..self.schedulers.len() {
            self.schedulers[number].steer(steering.clone());
            if was_held {
                self.now_at(Event::Scheduler(number as u8, SchedulerEvent::Flush), self.cause);
            }
        }
    }

    pub fn steering(&self) -> Option<&Steering> {
        self.schedulers.first()?.steering()
    }
}
