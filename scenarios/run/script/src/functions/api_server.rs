//! The API servers: their size, pods that are their clients, and certificates that expire.

use rhai::{Dynamic, Engine, Map};
use simulation::transcript::Kind;
use wavetank_engine::world::ApiClientsFigures;

use super::endings::begin;
use super::{Call, Chapter, Function, Receiver, Repair, Returns};
use crate::convert::to_json;
use crate::errors::{Fallible, Problem};
use crate::host::clusters::ClusterNumber;
use crate::host::{Shared, borrow};

/// A group of clients as a value of a script.
#[derive(Clone, Copy, Debug)]
pub(super) struct ClientsHandle {
    cluster: ClusterNumber,
    group: u8,
}

pub(super) const FUNCTIONS: &[Function] = &[API_CLIENTS, API_SERVER, CERTIFICATES_EXPIRE];

const API_CLIENTS: Function = Function {
    name: "api_clients",
    signatures: &["api_clients(target, #{ … })"],
    summary: "Makes each running pod of a [target](#targets) send requests to the API server, until you call `.end()` \
        on the returned handle. Pods that start later are included. Each pod authenticates as its ServiceAccount, so \
        it needs a role and a mounted token. It retries as client-go does. See [API server \
        capacity](control-plane.md#api-server-capacity). The handle has these fields:\n\n\
        | field | value |\n\
        |---|---|\n\
        | `running`, `watching` | the number of running pods, and the number of pods that have an open watch |\n\
        | `answered`, `failed` | the numbers of list and watch requests that were answered, and that failed |\n\
        | `retried` | the number of requests that were sent again after a 429 response |\n\
        | `errors` | a map from each error message to the number of times that it occurred |",
    example: "kubectl(\"create clusterrolebinding web --clusterrole=view --serviceaccount=default:default\");\n\
        let clients = api_clients(\"deployment/web\", #{ list: \"pods\", every: \"10s\" });\n\
        run_for(\"25s\");\n\
        print(`${clients.answered} lists by ${clients.running} pods`);",
    receiver: Receiver::Cluster,
    arity: 2..=2,
    ..Function::new(Chapter::Load, Returns::Clients, api_clients)
};

const API_SERVER: Function = Function {
    name: "api_server",
    signatures: &["api_server(#{ … })"],
    summary: "Changes the CPU, memory or other capacity settings of all API servers immediately, without a restart. \
        Settings that you leave out keep their values. When the fault ends, the earlier values apply again. To set \
        them from the start, pass the same map as the option `api_server` of [`cluster`](#cluster).",
    example: "api_server(#{ cpu: 8, memory: \"32Gi\" });",
    receiver: Receiver::Cluster,
    arity: 1..=1,
    ..Function::new(Chapter::OtherFaults, Returns::Fault(Repair::HandleOnly), |call| {
        let size = to_json(call.arg(0)?).map_err(Problem::new)?;
        begin(call, |session| session.resize_api_servers(&size))
    })
};

const CERTIFICATES_EXPIRE: Function = Function {
    name: "certificates_expire",
    signatures: &["certificates_expire(duration)"],
    summary: "Makes the certificates of the control plane expire after `duration`. From then on, kubectl, the \
        controller manager and the scheduler cannot connect to the API server, but pods keep running. To recover as an \
        administrator would, run `kubeadm certs renew all`, and restart the controller manager and the scheduler. \
        `.end()` is a shortcut: it gives every component a certificate for another year, without a restart.",
    example: "certificates_expire(\"10s\");\nrun_for(\"15s\");\n\
        expect(kubectl(\"get nodes\").code != 0, \"kubectl is locked out\");",
    receiver: Receiver::Cluster,
    arity: 1..=1,
    ..Function::new(Chapter::OtherFaults, Returns::Fault(Repair::HandleOnly), |call| {
        let after = call.duration(0)?;
        begin(call, |session| session.expire_certificates(after))
    })
};

/// `clients.running` and so on.
pub(super) fn register_fields(engine: &mut Engine, host: &Shared) {
    type Field = (&'static str, fn(ApiClientsFigures) -> Dynamic);
    fn number(count: u64) -> Dynamic {
        Dynamic::from(count as i64)
    }
    let fields: [Field; 6] = [
        ("running", |all| number(all.running)),
        ("watching", |all| number(all.watching)),
        ("answered", |all| number(all.answered)),
        ("retried", |all| number(all.retried)),
        ("failed", |all| number(all.errors.values().sum())),
        ("errors", |all| {
            all.errors.into_iter().map(|(text, count)| (text.into(), number(count))).collect::<Map>().into()
        }),
    ];
    engine.register_type_with_name::<ClientsHandle>("api_clients");
    for (name, read) in fields {
        let host = host.clone();
        engine.register_get(name, move |handle: &mut ClientsHandle| {
            borrow(&host).note_read();
            let host = borrow(&host);
            let cluster = host.session.as_ref().map(|session| handle.cluster.find_cluster(session));
            let figures = cluster.and_then(|cluster| cluster.world().api_clients(handle.group));
            read(figures.unwrap_or_default())
        });
    }
}

fn api_clients(call: &Call<'_>) -> Fallible<Dynamic> {
    let target = call.target_text(0, "target")?;
    let asked = to_json(call.arg(1)?).map_err(Problem::new)?;
    let mut host = borrow(call.host);
    let (group, text) = host.session()?.start_api_clients(&target, &asked).map_err(Problem::of)?;
    host.say(Kind::Fault, &format!("↯ clients#{}: {text}", group + 1))?;
    Ok(Dynamic::from(ClientsHandle { cluster: ClusterNumber::of_latest(host.session()?), group }))
}

/// `clients.end()`
pub(super) fn stop(call: &Call<'_>, handle: ClientsHandle) -> Fallible<Dynamic> {
    let mut host = borrow(call.host);
    if !handle.cluster.is_latest(host.session()?) {
        return Ok(Dynamic::UNIT);
    }
    host.session()?.world_mut().stop_api_clients(handle.group);
    host.say(Kind::Fault, &format!("↯ clients#{} stop", handle.group + 1))?;
    Ok(Dynamic::UNIT)
}
