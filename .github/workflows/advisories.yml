# Looks for security advisories about the Rust dependencies. New advisories appear without any commit, so this also
# runs every week, and is not part of .ci/run.
name: advisories
on:
  pull_request:
    paths: [Cargo.lock, deny.toml]
  push:
    tags: ["v*"]
  schedule:
    - cron: "17 5 * * 1"
  workflow_dispatch:
permissions:
  contents: read
env:
  RUSTUP_TOOLCHAIN: "1.100"

jobs:
  advisories:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: .ci/deny advisories
