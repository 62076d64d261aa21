#!/bin/sh
# Rustdoc that writes JSON, an unstable output. If cargo saw the variable, it would compile dependencies again.
RUSTC_BOOTSTRAP=1 exec rustdoc -Z unstable-options --output-format json --document-hidden-items "$@"
