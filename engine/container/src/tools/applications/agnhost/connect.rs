//! `agnhost connect`: opens a connection and names what went wrong.
//!
//! Models: kubernetes v1.36.2 test/images/agnhost/connect.
//! Left out, with the assumption `missing-program`: SCTP.

use go::pflag::Takes;

use super::client::{exchange, refusal, resolve};
use super::command_line::{Given, flag};
use crate::tools::HostProgram;
use crate::tools::replay::{Replay, Stop};
use crate::{NetError, Protocol, Wait};
use kernel::Duration;

pub(super) fn run(replay: &mut Replay<'_, '_>) -> Result<i32, Stop> {
    let texts = ["protocol", "sctp-data", "udp-data"].map(|name| flag(name, Takes::Text));
    let given = Given::read(replay.system, &[&texts[..], &[flag("timeout", Takes::Duration)]].concat(), 1)?;
    let Some(error) = attempt(replay, &given)? else { return Ok(0) };
    replay.print_error(error + "\n");
    Ok(1)
}

/// Returns what went wrong.
fn attempt(replay: &mut Replay<'_, '_>, given: &Given) -> Result<Option<String>, Stop> {
    let limit = go::time::parse_duration(given.text("timeout", "0")).ok().and_then(|it| u64::try_from(it).ok());
    let limit = limit.filter(|nanos| *nanos > 0).map(Duration::from_nanos);
    let protocol = match given.text("protocol", "tcp") {
        "" | "tcp" => Protocol::Tcp,
        "udp" => Protocol::Udp,
        "sctp" => {
            if let Some(process) = replay.system.process() {
                process.replacement = Some(Box::new(HostProgram::default()));
            }
            return Err(Stop::Wait(Wait::Turn));
        }
        other => return Ok(Some(format!("Unsupported protocol\n{other}"))),
    };
    let target = given.arguments().concat();
    let Some((host, port)) = target.rsplit_once(':') else {
        let kind = if protocol == Protocol::Tcp { "UNKNOWN" } else { "DNS" };
        return Ok(Some(format!("{kind}: address {target}: missing port in address")));
    };
    let place = match resolve(replay, host, port)? {
        Ok(place) => place,
        Err(why) => return Ok(Some(format!("DNS: {why}"))),
    };
    if protocol == Protocol::Udp {
        let answer = exchange(replay, &place, &format!("{}\n", given.text("udp-data", "hostname")), limit)?;
        return Ok(answer
            .err()
            .map(|why| format!("{}: {why}", if why.ends_with("timeout") { "TIMEOUT" } else { "REFUSED" })));
    }
    Ok(replay.connect(protocol, &place.0, place.1, limit)?.err().map(|error| match error {
        NetError::Refused => "REFUSED".to_owned(),
        NetError::TimedOut => "TIMEOUT".to_owned(),
        error => format!("OTHER: dial tcp {}:{}: {}", place.0, place.1, refusal(&error)),
    }))
}
