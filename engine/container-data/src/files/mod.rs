//! Trees of files: those of images and of volumes.

mod content;
mod publish;
mod tree;

pub use content::Content;
pub use tree::{BINARY, Device, Inode, Kind, MAX_LINKS, Node, Tree};
