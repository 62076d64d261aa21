#!/usr/bin/env bash
# Builds wavetank-VERSION-TARGET.tar.gz in target/package: the program with its manual page, shell completions, documents and licences,
# and the simulator for browsers.
#
# The folders are those of /usr/local and ~/.local, so that the archive can be unpacked there. The same sources, compiler and paths give
# the same bytes; SOURCE_DATE_EPOCH overrides the date of the files, which is that of the last commit. Needs GNU tar.
# An argument names another folder for the archive, and WAVETANK a program to pack instead of the release build.
set -euo pipefail
cd "$(dirname "$0")/../.."

target=$(rustc -vV | sed -n 's/^host: //p')
version=$(sed -n '/^\[workspace.package\]/,/^\[/s/^version = "\(.*\)"/\1/p' Cargo.toml)
date=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || echo 0)}
name=wavetank-$version-$target
output=${CARGO_TARGET_DIR:-target}

[ -n "${WAVETANK:-}" ] || cargo build --release --locked --package wavetank --target-dir "$output"
program=${WAVETANK:-$output/release/wavetank}
echo "the program has $(wc -c < "$program") bytes" >&2
browser=$(scenarios/web/browser/build.sh)

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
share=$folder/$name/share
install -D -m 755 "$program" "$folder/$name/bin/wavetank"
mkdir -p "$share"/{man/man1,bash-completion/completions,zsh/site-functions,fish/vendor_completions.d,doc/wavetank,wavetank}
cp -r "$browser" "$share/wavetank/browser"
"$program" manual > "$share/man/man1/wavetank.1"
"$program" completions bash > "$share/bash-completion/completions/wavetank"
"$program" completions zsh > "$share/zsh/site-functions/_wavetank"
"$program" completions fish > "$share/fish/vendor_completions.d/wavetank.fish"
cp -r README.md LICENSE-APACHE LICENSE-MIT docs "$share/doc/wavetank"
cp reports/assets/Arimo-LICENSE-OFL-1.1.txt "$share/doc/wavetank/LICENSE-Arimo-font"
chmod -R u=rwX,go=rX "$folder/$name"

mkdir -p "${1:-$output/package}"
archive=${1:-$output/package}/$name.tar.gz
tar --create --directory "$folder" --sort=name --mtime="@$date" --owner=0 --group=0 --numeric-owner --format=gnu "$name" |
    gzip --no-name --best > "$archive"
echo "$archive"
