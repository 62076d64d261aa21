//! What becomes of requests and watches when a connection ends: the process crashes, the client disconnects, or the
//! network between them fails.

use super::ApiServer;
use kernel::{Endpoint, Instant};
use protocol::event::Effects;
use protocol::request::{Delivery, Reply};
use protocol::status::Status;

impl ApiServer {
    /// The process ended: drops its state, and returns what clients with connections to it get.
    pub fn crash(&mut self, now: Instant) -> Vec<(Endpoint, Delivery)> {
        let mut deliveries = Vec::new();
        for (client, number) in self.unanswered() {
            deliveries.push((client, error_reply(number, Status::broken())));
        }
        for (client, number) in self.cache.watchers() {
            deliveries.extend(self.last_bookmark(client, number, now).map(|bookmark| (client, bookmark)));
            deliveries.push((client, Delivery::WatchEnded { number, status: None }));
        }
        deliveries.extend(self.fanning.last_words(&self.cache).into_iter().map(|words| (Endpoint::Outside, words)));

        let mut metrics = std::mem::take(&mut self.metrics);
        metrics.earlier_cpu += self.working.cores.spent(now);
        metrics.watches += self.cache.reopened(now);
        metrics.requests = Default::default();

        let ApiServer { me, slower, unlimited, .. } = *self;
        let life = self.life + 1;
        let availability = self.availability.after_crash();
        *self = ApiServer { me, slower, unlimited, life, metrics, availability, ..ApiServer::default() };

        deliveries
    }

    /// The clients and the numbers of the requests that have arrived and have no reply yet.
    fn unanswered(&self) -> impl Iterator<Item = (Endpoint, u64)> {
        self.in_flight.values().map(|flight| (flight.request.from, flight.request.number)).chain(self.early_requests())
    }

    /// A client disconnected: ends its watches and drops its requests. Writes that were sent to etcd may still be
    /// applied.
    pub(super) fn disconnected(&mut self, client: Endpoint, before: u64, out: &mut Effects) {
        let closed = |from: Endpoint, number: u64| from == client && number < before;
        for watcher in self.cache.watchers_of(client).into_iter().filter(|(from, number)| closed(*from, *number)) {
            self.cache.unwatch(watcher, out.now());
        }

        self.drop_early(closed);
        if client == Endpoint::Outside {
            self.fanning.unwatch_all();
        }

        let abandoned = self.in_flight.iter().filter(|(_, flight)| closed(flight.request.from, flight.request.number));
        let abandoned: Vec<u64> = abandoned.map(|(id, _)| *id).collect();
        for id in abandoned {
            let status = Status::timeout("request did not complete within requested timeout - context canceled");
            self.give_up(id, status, out);
        }
    }

    /// The last bookmark of a client's watch, which is sent when the watch ends: until then it changes nothing.
    pub fn last_bookmark(&self, client: Endpoint, number: u64, heard: Instant) -> Option<Delivery> {
        // Informers ask for bookmarks, kubectl does not.
        let asked = client != Endpoint::Outside && !self.fanning.holds_back((client, number), &self.cache);
        let event = self.cache.last_bookmark((client, number), heard).filter(|_| asked)?;
        Some(Delivery::Watch { number, events: vec![event] })
    }

    /// What a client gets when its connection breaks: errors for its requests, and the ends of its watches.
    /// It has received nothing since `silent`.
    pub fn on_the_way(&self, client: Endpoint, silent: Instant) -> Vec<Delivery> {
        let unanswered = self.unanswered().filter(|(from, _)| *from == client);
        let replies = unanswered.map(|(_, number)| error_reply(number, Status::lost()));

        let watches = self.cache.watchers_of(client).into_iter();
        let watches = watches.flat_map(|(_, number)| {
            let bookmark = self.last_bookmark(client, number, silent);
            bookmark.into_iter().chain([Delivery::WatchEnded { number, status: None }])
        });
        let counted = (client == Endpoint::Outside).then(|| self.fanning.last_words(&self.cache));

        replies.chain(watches).chain(counted.into_iter().flatten()).collect()
    }
}

fn error_reply(number: u64, status: Status) -> Delivery {
    Delivery::Reply(Box::new(Reply { number, result: Err(status), warnings: Vec::new(), created: false }))
}
