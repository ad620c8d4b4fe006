name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 35
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the long tests look at recent commits, and build earlier releases
      - uses: ./.github/actions/setup
      - run: .ci/run

  # These layers have most of the code that differs between operating systems.
  other-systems:
    strategy:
      fail-fast: false
      matrix:
        os: [macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 25
    env:
      CGO_ENABLED: "0"
    steps:
      - run: git config --global core.autocrlf false # golden files are compared byte for byte
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: go test -short -tags invariants ./internal/base/... ./internal/storage/... ./internal/database/...
