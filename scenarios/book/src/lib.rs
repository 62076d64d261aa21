//! A static web site of pages and scripts that have been run. It works offline and without JavaScript.
//!
//! * `html` – a Markdown page as HTML, with answers hidden behind questions.
//! * [`pictures`] – charts and other pictures in the text of a page.
//! * [`site`] – the frame around a page, and the index.

mod html;
pub mod pictures;
pub mod site;
