//! `Text`: a string that is usually one of a few constants, which need no allocation; others are shared. `Name`
//! is always shared.

use std::fmt;
use std::ops::Deref;
use std::sync::Arc;

use kernel::sharing::OfThread;

#[derive(Clone)]
pub enum Text {
    /// A constant.
    Known(&'static str),
    /// Created at run time.
    Shared(Arc<str>),
}

impl Deref for Text {
    type Target = str;
    #[inline]
    fn deref(&self) -> &str {
        match self {
            Text::Known(text) => text,
            Text::Shared(text) => text,
        }
    }
}

impl PartialEq for Text {
    #[inline]
    fn eq(&self, other: &Text) -> bool {
        std::ptr::eq::<str>(&**self, &**other) || **self == **other
    }
}

impl Eq for Text {}

impl Ord for Text {
    fn cmp(&self, other: &Text) -> std::cmp::Ordering {
        (**self).cmp(&**other)
    }
}

impl PartialOrd for Text {
    fn partial_cmp(&self, other: &Text) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq<str> for Text {
    #[inline]
    fn eq(&self, other: &str) -> bool {
        &**self == other
    }
}

impl std::hash::Hash for Text {
    fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
        (**self).hash(state);
    }
}

impl fmt::Debug for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&**self, f)
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self)
    }
}

impl Default for Text {
    #[inline]
    fn default() -> Self {
        Text::Known("")
    }
}

impl From<&'static str> for Text {
    #[inline]
    fn from(text: &'static str) -> Self {
        Text::Known(text)
    }
}

impl From<String> for Text {
    fn from(text: String) -> Self {
        Text::Shared(text.into())
    }
}

impl From<Arc<str>> for Text {
    fn from(text: Arc<str>) -> Self {
        Text::Shared(text)
    }
}

/// A name or any other short text, shared.
pub type Name = Arc<str>;

/// Maximum length of a text that [`common`] remembers. [bytes]
const MAX_COMMON: usize = 256;

thread_local! {
    static COMMON: OfThread<str, 4_096> = OfThread::default();
}

/// A text that many objects have, such as the name of an image or the message of an Event: usually they share it.
pub fn common(text: &str) -> Name {
    if text.len() > MAX_COMMON {
        return text.into();
    }
    COMMON.with(|recent| recent.get_or(text, text, || text.into()))
}
