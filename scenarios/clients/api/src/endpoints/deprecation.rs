//! The warning about a deprecated version of a custom resource.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiextensions-apiserver/pkg/apiserver/customresource_handler.go
//! (`defaultDeprecationWarning`).

use crate::ApiCall;
use objects::custom::priority;
use serde_json::Value;

/// The warning for a request, if its version is deprecated in one of these CustomResourceDefinitions.
pub fn warning(call: &ApiCall, definitions: &[Value]) -> Option<String> {
    let ApiCall { group, version, resource, .. } = call;
    let mut specs = definitions.iter().map(|definition| &definition["spec"]);
    let spec = specs.find(|spec| spec["group"] == *group && spec["names"]["plural"] == *resource)?;
    let versions = spec["versions"].as_array()?;
    let used = versions.iter().find(|one| one["name"] == *version && one["deprecated"] == true)?;
    if let Some(own) = used["deprecationWarning"].as_str() {
        return Some(own.to_owned());
    }
    let kind = spec["names"]["kind"].as_str()?;
    let others = versions.iter().filter(|one| one["served"] == true && one["deprecated"] != true);
    let best = others.filter_map(|one| one["name"].as_str()).min_by_key(|name| priority(name));
    let newer = best.filter(|name| priority(name) < priority(version));
    let advice = newer.map(|newer| format!("; use {group}/{newer} {kind}")).unwrap_or_default();
    Some(format!("{group}/{version} {kind} is deprecated{advice}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_deprecated_version_names_a_newer_one() {
        let definition = json!({"spec": {"group": "shop.io", "names": {"plural": "carts", "kind": "Cart"}, "versions": [
            {"name": "v1alpha1", "served": true, "deprecated": true},
            {"name": "v1beta1", "served": true, "deprecated": true, "deprecationWarning": "ends in May"},
            {"name": "v1", "served": true},
            {"name": "v2", "served": true, "deprecated": true},
        ]}});
        let of = |version: &str| {
            let call = ApiCall {
                group: "shop.io".into(),
                version: version.into(),
                resource: "carts".into(),
                ..ApiCall::default()
            };
            warning(&call, std::slice::from_ref(&definition)).unwrap_or_default()
        };
        let older = "shop.io/v1alpha1 Cart is deprecated; use shop.io/v1 Cart";
        assert_eq!(
            ["v1alpha1", "v1beta1", "v1", "v2"].map(of),
            [older, "ends in May", "", "shop.io/v2 Cart is deprecated"]
        );
    }
}
