# Builds and tries the packages of each system. For a tag, it puts them into a draft of a release.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run:
    shell: bash
env:
  RUSTUP_TOOLCHAIN: "1.100"

jobs:
  browser:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: The tag is the version
        if: github.ref_type == 'tag'
        run: grep -xF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: mamba-org/setup-micromamba@v3
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --target wasm32-unknown-unknown
      - run: scenarios/web/browser/build.sh
      - uses: actions/upload-artifact@v7
        with:
          name: browser
          path: target/browser/files
          if-no-files-found: error

  packages:
    needs: browser
    strategy:
      fail-fast: false
      matrix:
        system: [ubuntu-24.04, ubuntu-24.04-arm, macos-15, macos-15-intel, windows-2025]
    runs-on: ${{ matrix.system }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: "3.13"
      - if: runner.os == 'Linux'
        uses: mamba-org/setup-micromamba@v3
      - uses: actions/download-artifact@v8
        with:
          name: browser
          path: target/browser/files
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component llvm-tools
      - run: BROWSER_FILES=target/browser/files scenarios/packaging/build.sh
      - run: scenarios/packaging/try.sh target/package/*.{tar.gz,whl}
      - name: Fingerprints of the bundled scripts
        run: |
          tar -xzf target/package/*.tar.gz -C target --strip-components=1
          scenarios/packaging/fingerprints.sh target/bin/wavetank > "fingerprints-${{ matrix.system }}.txt"
      - uses: actions/upload-artifact@v7
        with:
          name: packages-${{ matrix.system }}
          path: target/package
          if-no-files-found: error
      - uses: actions/upload-artifact@v7
        with:
          name: fingerprints-${{ matrix.system }}
          path: fingerprints-*.txt
          if-no-files-found: error

  same-fingerprints:
    needs: packages
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: fingerprints-*
          merge-multiple: true
      - run: diff --unified=0 --from-file fingerprints-ubuntu-24.04.txt fingerprints-*.txt

  draft:
    if: github.ref_type == 'tag'
    needs: same-fingerprints
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: packages-*
          merge-multiple: true
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum wavetank-* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --generate-notes wavetank-* SHA256SUMS
