//! The content of Endpoints and EndpointSlices, whose versions share their addresses.
//!
//! Each change of a pod writes up to 1,000 addresses again, and etcd and the watch cache keep minutes of such versions.
//! So controllers write lists of pointers. The k8s-openapi type is built only for a version that is read as one.

use std::borrow::Borrow;
use std::fmt;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};

use k8s_openapi::api::core::v1::{self as core, EndpointAddress, EndpointSubset, Endpoints};
use k8s_openapi::api::discovery::v1::{self as discovery, Endpoint, EndpointSlice};

use crate::pod::same;

/// A `T` that was made either whole or from its lists; the other form is built when it is first needed.
///
/// Other kinds hold an `Arc<T>` in its place, so it has the same traits, and converts to and from one without a copy.
pub struct Listed<T: HasLists>(Arc<Forms<T>>);

struct Forms<T: HasLists> {
    lists: OnceLock<T::Lists>,
    whole: OnceLock<Arc<T>>,
    /// Whether the lists came first. Those made from a whole object do not tell an empty list from a missing one.
    is_from_lists: bool,
}

/// A type that has a form with shared addresses.
pub trait HasLists: PartialEq + fmt::Debug {
    type Lists: PartialEq;

    fn lists(&self) -> Self::Lists;
    fn from_lists(lists: &Self::Lists) -> Self;
}

impl<T: HasLists> Listed<T> {
    pub fn of(lists: T::Lists) -> Self {
        Listed(Arc::new(Forms { lists: lists.into(), whole: OnceLock::new(), is_from_lists: true }))
    }

    pub fn lists(&self) -> &T::Lists {
        self.0.lists.get_or_init(|| T::lists(self))
    }

    fn whole(&self) -> &Arc<T> {
        self.0.whole.get_or_init(|| Arc::new(T::from_lists(self.lists())))
    }
}

impl<T: HasLists> From<T> for Listed<T> {
    fn from(whole: T) -> Self {
        Arc::new(whole).into()
    }
}

impl<T: HasLists> From<Arc<T>> for Listed<T> {
    fn from(whole: Arc<T>) -> Self {
        Listed(Arc::new(Forms { lists: OnceLock::new(), whole: whole.into(), is_from_lists: false }))
    }
}

impl<T: HasLists> From<Listed<T>> for Arc<T> {
    fn from(listed: Listed<T>) -> Self {
        listed.whole().clone()
    }
}

impl<T: HasLists + Default> Default for Listed<T> {
    fn default() -> Self {
        T::default().into()
    }
}

impl<T: HasLists> Deref for Listed<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.whole()
    }
}

impl<T: HasLists> AsRef<T> for Listed<T> {
    fn as_ref(&self) -> &T {
        self
    }
}

impl<T: HasLists> Borrow<T> for Listed<T> {
    fn borrow(&self) -> &T {
        self
    }
}

impl<T: HasLists> Clone for Listed<T> {
    fn clone(&self) -> Self {
        Listed(self.0.clone())
    }
}

impl<T: HasLists> PartialEq for Listed<T> {
    fn eq(&self, other: &Self) -> bool {
        let both_from_lists = self.0.is_from_lists && other.0.is_from_lists;
        Arc::ptr_eq(&self.0, &other.0)
            || if both_from_lists { self.lists() == other.lists() } else { **self == **other }
    }
}

impl<T: HasLists> PartialEq<Arc<T>> for Listed<T> {
    fn eq(&self, other: &Arc<T>) -> bool {
        same(self.whole(), other)
    }
}

impl<T: HasLists> fmt::Debug for Listed<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

/// Addresses that other lists have too. They are compared by their content only where they are not the same.
#[derive(Clone, Debug)]
pub struct Addresses<A>(pub Vec<Arc<A>>);

impl<A: PartialEq> PartialEq for Addresses<A> {
    fn eq(&self, other: &Self) -> bool {
        self.0.len() == other.0.len() && self.0.iter().zip(&other.0).all(|(one, other)| same(one, other))
    }
}

impl<A: Clone> Addresses<A> {
    fn of(whole: Option<&Vec<A>>) -> Self {
        Addresses(whole.into_iter().flatten().cloned().map(Arc::new).collect())
    }

    fn whole(&self) -> Vec<A> {
        self.0.iter().map(|address| A::clone(address)).collect()
    }
}

/// A subset of Endpoints.
#[derive(Clone, PartialEq, Debug)]
pub struct Subset {
    pub ports: Vec<core::EndpointPort>,
    pub ready: Addresses<EndpointAddress>,
    pub not_ready: Addresses<EndpointAddress>,
}

impl HasLists for Endpoints {
    type Lists = Vec<Subset>;

    fn lists(&self) -> Vec<Subset> {
        let subset = |whole: &EndpointSubset| Subset {
            ports: whole.ports.clone().unwrap_or_default(),
            ready: Addresses::of(whole.addresses.as_ref()),
            not_ready: Addresses::of(whole.not_ready_addresses.as_ref()),
        };
        self.subsets.iter().flatten().map(subset).collect()
    }

    fn from_lists(lists: &Vec<Subset>) -> Self {
        let whole = |subset: &Subset| EndpointSubset {
            addresses: unless_empty(subset.ready.whole()),
            not_ready_addresses: unless_empty(subset.not_ready.whole()),
            ports: unless_empty(subset.ports.clone()),
        };
        Endpoints { subsets: unless_empty(lists.iter().map(whole).collect()), ..Endpoints::default() }
    }
}

fn unless_empty<T>(list: Vec<T>) -> Option<Vec<T>> {
    (!list.is_empty()).then_some(list)
}

/// The content of an EndpointSlice.
#[derive(Clone, PartialEq, Debug)]
pub struct SliceLists {
    pub address_type: String,
    pub ports: Option<Vec<discovery::EndpointPort>>,
    pub endpoints: Addresses<Endpoint>,
}

/// Leaves out the endpoints that two versions of a slice share at their start and at their end: usually all but one.
pub fn drop_shared(old: &mut &[Arc<Endpoint>], new: &mut &[Arc<Endpoint>]) {
    let is_shared = |(one, other): &(&Arc<Endpoint>, &Arc<Endpoint>)| Arc::ptr_eq(one, other);
    let start = old.iter().zip(*new).take_while(is_shared).count();
    let backwards = old[start..].iter().rev().zip(new[start..].iter().rev());
    let end = backwards.take_while(is_shared).count();
    *old = &old[start..old.len() - end];
    *new = &new[start..new.len() - end];
}

impl HasLists for EndpointSlice {
    type Lists = SliceLists;

    fn lists(&self) -> SliceLists {
        let endpoints = Addresses::of(self.endpoints.as_ref());
        SliceLists { address_type: self.address_type.clone(), ports: self.ports.clone(), endpoints }
    }

    fn from_lists(lists: &SliceLists) -> Self {
        EndpointSlice {
            address_type: lists.address_type.clone(),
            ports: lists.ports.clone(),
            endpoints: Some(lists.endpoints.whole()),
            ..EndpointSlice::default()
        }
    }
}

impl Listed<EndpointSlice> {
    /// Number of endpoints; it builds neither form.
    pub fn endpoint_count(&self) -> usize {
        match self.0.lists.get() {
            Some(lists) => lists.endpoints.0.len(),
            None => self.endpoints.as_ref().map_or(0, Vec::len),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn endpoints(ip: &str) -> Endpoints {
        let subset = json!({"addresses": [{"ip": ip}], "ports": [{"port": 80}]});
        serde_json::from_value(json!({"metadata": {}, "subsets": [subset]})).expect("endpoints")
    }

    #[test]
    fn both_forms_have_the_same_content() {
        let whole = Listed::from(endpoints("10.0.0.1"));
        let listed = Listed::<Endpoints>::of(whole.lists().clone());
        assert_eq!(*listed, endpoints("10.0.0.1"));
        assert_eq!(listed, whole);
        assert_ne!(listed, Listed::from(endpoints("10.0.0.2")));
    }

    #[test]
    fn versions_are_compared_without_being_built() {
        let [one, equal, other] = ["10.0.0.1", "10.0.0.1", "10.0.0.2"].map(|ip| Listed::of(endpoints(ip).lists()));
        assert!(one == equal && one != other);
        assert!([one, equal, other].iter().all(|it: &Listed<Endpoints>| it.0.whole.get().is_none()));
    }
}
