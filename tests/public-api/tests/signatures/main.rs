//! Every released signature still exists, and every new one is meant for users. `run.sh` runs this.

mod examples;
mod listing;
mod merge;

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;

use listing::Listing;

const PUBLIC_CRATES: [&str; 3] = ["wavetank", "wavetank_engine", "wavetank_reports"];
const RELEASED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/released.txt.gz");
const ADDED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/added.txt");

#[test]
fn the_api_is_the_released_one_with_the_accepted_additions() {
    let folder = std::env::var_os("WAVETANK_RUSTDOC").expect("run tests/public-api/run.sh");
    let released = read_lines(GzDecoder::new(File::open(RELEASED).unwrap()));
    let today = Listing::of(Path::new(&folder), &PUBLIC_CRATES, &released);

    let broken = text(today.broken_of(&released));
    let added = text(today.added_to(&released));
    assert!(broken.is_empty(), "released, and now missing or changed:\n{broken}\nnew:\n{added}");

    if std::env::var_os("WAVETANK_RELEASE").is_some() {
        let mut packed = GzEncoder::new(Vec::new(), Compression::best());
        packed.write_all(text(released.iter().chain(today.added_to(&released))).as_bytes()).unwrap();
        fs::write(RELEASED, packed.finish().unwrap()).unwrap();
        fs::write(ADDED, "").unwrap();
        return;
    }
    if std::env::var_os("WAVETANK_UPDATE").is_some() {
        fs::write(ADDED, &added).unwrap();
    }

    let accepted = read_lines(File::open(ADDED).unwrap());
    let different = text(read_lines(added.as_bytes()).symmetric_difference(&accepted));
    assert!(
        different.is_empty(),
        "only in added.txt or only in the code:\n{different}\
         If an item is meant for users, run tests/public-api/run.sh --update. \
         Otherwise make it pub(crate) or #[doc(hidden)]."
    );
}

fn read_lines(reader: impl io::Read) -> BTreeSet<String> {
    io::read_to_string(reader).unwrap().lines().map(str::to_owned).collect()
}

fn text<'a>(lines: impl Iterator<Item = &'a String>) -> String {
    lines.flat_map(|line| [line, "\n"]).collect()
}
