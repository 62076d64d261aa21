//! The files of a site: an index, a page for each chapter, one style sheet, charts and other pictures.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use wavetank_reports::markup::escaped;

use super::html::{Html, Known, convert};

/// A page or script that has run.
pub struct Chapter {
    /// File name without its ending.
    name: String,
    /// Markdown.
    text: String,
    /// Charts at its end.
    figures: Vec<Figure>,
    pictures: Vec<Picture>,
}

/// A picture that a page shows in its text.
pub struct Picture {
    /// Its address in the text.
    pub url: String,
    /// File name in the site.
    pub name: String,
    pub content: Vec<u8>,
}

/// A chart for light and for dark screens.
pub struct Figure {
    pub kind: &'static str,
    /// Alternative text.
    pub text: &'static str,
    pub pictures: (Vec<u8>, Vec<u8>),
}

pub struct Site {
    pub title: String,
    pub chapters: Vec<Chapter>,
}

impl Chapter {
    pub fn new(name: String, text: String, figures: Vec<Figure>, pictures: Vec<Picture>) -> Chapter {
        Chapter { name, text, figures, pictures }
    }

    fn html(&self, chapters: &BTreeSet<&str>) -> Html {
        let pictures = self.pictures.iter().map(|picture| (picture.url.clone(), address(&picture.name)));
        convert(&self.text, Known { chapters, pictures: &pictures.collect() })
    }
}

impl Site {
    /// Names and contents of all files.
    pub fn files(&self) -> Vec<(String, Vec<u8>)> {
        let names = self.names();
        let known: BTreeSet<&str> = names.iter().map(String::as_str).collect();
        let pages: Vec<Html> = self.chapters.iter().map(|chapter| chapter.html(&known)).collect();
        let titles: Vec<&str> = pages.iter().zip(&names).map(|(page, name)| title(page, name)).collect();
        let mut files = vec![
            ("index.html".to_owned(), self.index(&names, &pages).into_bytes()),
            ("style.css".to_owned(), include_bytes!("style.css").to_vec()),
        ];
        for (place, (chapter, page)) in self.chapters.iter().zip(&pages).enumerate() {
            let near = |place: Option<usize>| place.and_then(|place| Some((names.get(place)?.as_str(), titles[place])));
            let way = self.way(near(place.checked_sub(1)), near(Some(place + 1)));
            let figures: String = chapter.figures.iter().map(|figure| figure.html(&names[place])).collect();
            let body = format!("{way}<main>\n{}{figures}</main>\n{way}", page.body);
            let name = format!("{}.html", names[place]);
            files.push((name, frame(&format!("{} – {}", titles[place], self.title), &body).into_bytes()));
            for figure in &chapter.figures {
                files.push((figure.file(&names[place], ""), figure.pictures.0.clone()));
                files.push((figure.file(&names[place], "-dark"), figure.pictures.1.clone()));
            }
        }
        // Several pages may show the same picture.
        let pictures = self.chapters.iter().flat_map(|chapter| &chapter.pictures);
        let pictures: BTreeMap<&str, &[u8]> = pictures.map(|one| (one.name.as_str(), &*one.content)).collect();
        files.extend(pictures.into_iter().map(|(name, content)| (name.to_owned(), content.to_vec())));
        files
    }

    /// The names of the chapters' files; a script with the name of a page gets an ending.
    fn names(&self) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for chapter in &self.chapters {
            let mut name = chapter.name.clone();
            while name == "index" || names.contains(&name) {
                name += "-script";
            }
            names.push(name);
        }
        names
    }

    fn index(&self, names: &[String], pages: &[Html]) -> String {
        let mut body = format!("<main>\n<h1>{}</h1>\n<ul class=\"chapters\">\n", escaped(&self.title));
        for (name, page) in names.iter().zip(pages) {
            let (title, summary) = (escaped(title(page, name)), escaped(&page.summary));
            let summary = if summary.is_empty() { summary } else { format!("<p>{summary}</p>") };
            let _ = writeln!(body, "<li><a href=\"{}.html\">{title}</a>{summary}</li>", address(name));
        }
        body += "</ul>\n</main>\n";
        frame(&self.title, &body)
    }

    /// Links to the chapters before and after, and to the index.
    fn way(&self, before: Option<(&str, &str)>, after: Option<(&str, &str)>) -> String {
        let link = |near: Option<(&str, &str)>, rel: &str, mark: [&str; 2]| match near {
            Some((name, title)) => {
                let [left, right] = mark;
                format!("<a rel=\"{rel}\" href=\"{}.html\">{left}{}{right}</a>\n", address(name), escaped(title))
            }
            None => "<span></span>\n".to_owned(),
        };
        format!(
            "<nav>\n{}<a href=\"index.html\">{}</a>\n{}</nav>\n",
            link(before, "prev", ["← ", ""]),
            escaped(&self.title),
            link(after, "next", ["", " →"])
        )
    }
}

impl Figure {
    fn file(&self, name: &str, ending: &str) -> String {
        format!("{name}-{}{ending}.svg", self.kind)
    }

    fn html(&self, name: &str) -> String {
        let (light, dark) = (address(&self.file(name, "")), address(&self.file(name, "-dark")));
        format!(
            "<figure>\n<a href=\"{light}\"><picture>\
             <source srcset=\"{dark}\" media=\"(prefers-color-scheme: dark)\">\
             <img src=\"{light}\" alt=\"{text}\" loading=\"lazy\"></picture></a>\n\
             <figcaption>{text}</figcaption>\n</figure>\n",
            text = self.text
        )
    }
}

fn title<'t>(page: &'t Html, name: &'t str) -> &'t str {
    if page.title.is_empty() { name } else { &page.title }
}

fn frame(title: &str, body: &str) -> String {
    format!(
        "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n\
         <meta name=\"color-scheme\" content=\"light dark\">\n<title>{}</title>\n\
         <link rel=\"stylesheet\" href=\"style.css\">\n</head>\n<body>\n{body}</body>\n</html>\n",
        escaped(title)
    )
}

/// A file name as part of an address.
fn address(name: &str) -> String {
    let mut address = String::new();
    for byte in name.bytes() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' | b'.' | b'/' => address.push(char::from(byte)),
            _ => {
                let _ = write!(address, "%{byte:02X}");
            }
        }
    }
    address
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chapters_are_linked_in_their_order() {
        let chapter = |name: &str, text: &str| Chapter::new(name.into(), text.into(), Vec::new(), Vec::new());
        let chapters = vec![chapter("1 a", "# One <1>\n\nFirst.\n"), chapter("b", "Text."), chapter("b", "# Three")];
        let files = Site { title: "My <lab>".into(), chapters }.files();
        let names: Vec<&str> = files.iter().map(|(name, _)| name.as_str()).collect();
        assert_eq!(names, ["index.html", "style.css", "1 a.html", "b.html", "b-script.html"]);
        let text = |place: usize| String::from_utf8(files[place].1.clone()).unwrap();
        assert!(text(0).contains("<li><a href=\"1%20a.html\">One &lt;1&gt;</a><p>First.</p></li>"), "{}", text(0));
        assert!(text(3).contains("<a rel=\"prev\" href=\"1%20a.html\">← One &lt;1&gt;</a>"), "{}", text(3));
        assert!(text(3).contains("<a rel=\"next\" href=\"b-script.html\">Three →</a>"));
        assert!(text(3).contains("<title>b – My &lt;lab&gt;</title>"));
    }
}
