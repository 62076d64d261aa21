//! Reads the settings in the description of a cluster. From the weakest to the strongest, these are the aliases in
//! `etcd` and `kubelet`, the map `settings`, and keys such as `etcd.election-timeout`, which `--set` adds.

use serde_json::{Map, Value, json};

use super::error::SettingError;
use super::row::{Component, Row};
use super::tables::{API_SERVER, COMPONENTS, ETCD, FORCE_NEW_CLUSTER, HAPROXY, KUBELET, find_component};
use super::value::{Given, Syntax};
use super::values::Settings;
use crate::{duration, hints};

type Keys = Map<String, Value>;

/// Whether this is `COMPONENT.NAME` of a setting.
pub fn is_name(name: &str) -> bool {
    find(name).is_ok()
}

/// Whether a name is meant for a component, even if it is misspelt. A Helm value such as `etcd.replicaCount` is not.
pub fn resembles_name(name: &str) -> bool {
    let Some((first, rest)) = name.split_once('.') else { return name.contains('-') && find_owner(name).is_some() };
    // HAProxy's names are everyday words, and charts have such values as `proxy.retries` or `haproxy.timeout.check`.
    let Ok(component) = find_component(first) else {
        let is_misspelt = hints::closest(first, COMPONENTS.map(|it| it.name)).is_some();
        return is_misspelt && find_owner(rest).is_some_and(|owner| owner.name != HAPROXY.name);
    };
    let tolerance = if first == HAPROXY.name { 0 } else { 2 };
    let is_near = |known: &str| strsim::osa_distance(known, rest) <= tolerance;
    let is_like_flag = (rest.contains('-') || rest.contains('_') && first == KUBELET.name) && !rest.contains('.');
    is_like_flag || component.rows.iter().flat_map(Row::list_names).any(is_near)
}

/// Checks `--set NAME=VALUE` by itself.
pub fn check(name: &str, value: &str) -> Result<(), SettingError> {
    set_named(&mut Settings::default(), name, &value.into())
}

fn find(name: &str) -> Result<(&'static Component, &'static Row), SettingError> {
    if let Some(owner) = find_owner(name) {
        let hint = format!("name its component too, as in `{}.{name}`", owner.name);
        return Err(SettingError::Unknown { name: name.to_owned(), hint });
    }
    let (component, row) = name.split_once('.').unwrap_or((name, ""));
    let component = find_component(component)?;
    Ok((component, component.find_row(row)?))
}

/// The first component that has a setting of this name.
fn find_owner(name: &str) -> Option<&'static Component> {
    COMPONENTS.into_iter().find(|component| component.row(name).is_some())
}

fn set_named(settings: &mut Settings, name: &str, value: &Value) -> Result<(), SettingError> {
    let (component, row) = find(name)?;
    settings.set(component, &Given { row, name, value, syntax: Syntax::Script })
}

pub(crate) fn read_description(cluster: &Keys) -> Result<Settings, SettingError> {
    let mut settings = read_aliases(cluster)?;
    if let Some(components) = cluster.get("settings") {
        for (name, values) in expect_map("settings", components, "#{ etcd: #{ \"election-timeout\": 2000 } }")? {
            read_component(&mut settings, find_component(name)?, values)?;
        }
    }
    for (name, value) in cluster.iter().filter(|(name, _)| name.contains('.')) {
        set_named(&mut settings, name, value)?;
    }
    refuse_forced_members(&settings)?;
    Ok(settings)
}

/// Reads new settings for `count` running processes of a component.
pub fn read_change(component: &Component, values: &Value, count: usize) -> Result<Settings, SettingError> {
    let mut settings = Settings::default();
    read_component(&mut settings, component, values)?;
    if count > 1 {
        refuse_forced_members(&settings)?;
    }
    Ok(settings)
}

/// Several members with this flag would become separate clusters.
fn refuse_forced_members(settings: &Settings) -> Result<(), SettingError> {
    if settings.list_given().any(|(row, text)| row == FORCE_NEW_CLUSTER && text == "true") {
        return Err(SettingError::OnlyForOneMember(format!("{}.{FORCE_NEW_CLUSTER}", ETCD.name)));
    }
    Ok(())
}

fn read_component(settings: &mut Settings, component: &Component, values: &Value) -> Result<(), SettingError> {
    let example = format!("#{{ {:?}: {:?} }}", component.rows[0].name, component.rows[0].example);
    let values = flatten_fields(component, expect_map(component.name, values, &example)?);
    let qualify = |name: &str| format!("{}.{name}", component.name);
    for (name, value) in &values {
        let row = component.find_row(name)?;
        if name != row.name && values.contains_key(row.name) {
            return Err(SettingError::Twice(qualify(name), qualify(row.name)));
        }
        set_named(settings, &qualify(name), value)?;
    }
    Ok(())
}

/// TOML reads `iptables.minSyncPeriod = "5s"` as a table in a table, and the real configuration files have that form.
fn flatten_fields(component: &Component, values: &Keys) -> Keys {
    let mut flat = Keys::new();
    for (name, value) in values {
        match value {
            Value::Object(inner) if component.simulates_field(name) && component.row(name).is_none() => {
                flat.extend(inner.iter().map(|(key, value)| (format!("{name}.{key}"), value.clone())));
            }
            _ => {
                flat.insert(name.clone(), value.clone());
            }
        }
    }
    flat
}

fn expect_map<'a>(name: &str, value: &'a Value, example: &str) -> Result<&'a Keys, SettingError> {
    value.as_object().ok_or_else(|| refuse(name, &format!("a map like {example}"), value))
}

fn refuse(name: &str, expected: &str, found: &Value) -> SettingError {
    SettingError::Invalid { name: name.to_owned(), expected: expected.to_owned(), found: found.to_string() }
}

fn find_alias<'a>(cluster: &'a Keys, component: &Component, row: &Row) -> Option<&'a Value> {
    cluster.get(component.aliases_in)?.get(row.alias?)
}

fn read_aliases(cluster: &Keys) -> Result<Settings, SettingError> {
    let mut settings = Settings::default();
    let mut set = |component: &Component, row: &str, name: &str, value: &Value| {
        settings.set(component, &Given { row: component.find_row(row)?, name, value, syntax: Syntax::Script })
    };
    for component in COMPONENTS {
        for row in component.rows {
            let Some((alias, value)) = row.alias.zip(find_alias(cluster, component, row)) else { continue };
            for (row, value) in translate_alias(row.name, alias, value)? {
                set(component, row, alias, &value)?;
            }
        }
    }
    // The sum is split as upstream's defaults are.
    if let Some(seats) = cluster.get("api_server").and_then(|size| size["seats"].as_u64()) {
        set(&API_SERVER, "max-requests-inflight", "seats", &json!(seats - seats / 3))?;
        set(&API_SERVER, "max-mutating-requests-inflight", "seats", &json!(seats / 3))?;
    }
    Ok(settings)
}

/// The rows that an alias sets. Some aliases have other values than upstream, or stand for two settings.
fn translate_alias(row: &'static str, alias: &str, value: &Value) -> Result<Vec<(&'static str, Value)>, SettingError> {
    const MODE: &str = "auto-compaction-mode";
    let same = (row, value.clone());
    Ok(match alias {
        "api_qps" if *value == 0 => vec![(row, json!(i32::MAX))],
        "api_burst" if *value == 0 => vec![(row, json!(1))],
        "heartbeat" => {
            let nanos = value.as_str().and_then(|text| duration::parse(text).ok());
            let nanos = nanos.ok_or_else(|| refuse(alias, "a duration like \"50ms\"", value))?;
            // Ten heartbeats, unless `election` follows. [ms]
            vec![same, ("election-timeout", json!(nanos / 100_000))]
        }
        "auto_compaction" => match value {
            Value::String(text) if text == "off" => vec![(row, json!(0))],
            Value::String(_) => vec![same, (MODE, json!("periodic"))],
            _ if value.as_u64() > Some(0) => vec![same, (MODE, json!("revision"))],
            _ => {
                return Err(refuse(
                    alias,
                    "a duration of history to keep (\"1h\"), at least one revision to keep (1000), or \"off\"",
                    value,
                ));
            }
        },
        "eviction_soft" => {
            let mut amounts = Map::new();
            let mut periods = Map::new();
            for (signal, both) in expect_map(alias, value, "#{ \"memory.available\": \"500Mi for 90s\" }")? {
                let parts = both.as_str().and_then(|text| text.split_once(" for "));
                let (amount, period) =
                    parts.ok_or_else(|| refuse(alias, "a map of strings like \"500Mi for 90s\"", both))?;
                amounts.insert(signal.clone(), amount.into());
                periods.insert(signal.clone(), period.into());
            }
            vec![(row, amounts.into()), ("eviction-soft-grace-period", periods.into())]
        }
        _ => vec![same],
    })
}

/// Removes from the `settings` of a project what a script sets under any name.
pub(crate) fn drop_overridden(shared: &mut Keys, own: &Keys) {
    // The script's own errors are reported when its cluster is read.
    let Ok(own) = read_description(own) else { return };
    for component in COMPONENTS {
        if let Some(Value::Object(values)) = shared.get_mut("settings").and_then(|all| all.get_mut(component.name)) {
            *values = flatten_fields(component, values);
            values.retain(|name, _| !component.row(name).is_some_and(|row| own.has(component, row)));
        }
    }
}
