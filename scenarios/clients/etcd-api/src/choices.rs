//! The enumerations whose values have names in a recording.

use super::messages::{AlarmType, alarm_request, compare, range_request, watch_create_request};
use super::text_forms::Named;

macro_rules! named {
    ($($choices:ty),* $(,)?) => {
        $(impl Named for $choices {
            fn name(&self) -> &'static str {
                self.as_str_name()
            }

            fn named(name: &str) -> Option<Self> {
                Self::from_str_name(name)
            }
        })*
    };
}

named!(
    AlarmType,
    alarm_request::AlarmAction,
    compare::CompareResult,
    compare::CompareTarget,
    range_request::SortOrder,
    range_request::SortTarget,
    watch_create_request::FilterType,
);
