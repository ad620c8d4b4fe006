name: Release

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: read

jobs:
  release:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the binaries report the tag
          persist-credentials: false
      - uses: ./.github/actions/setup
      - run: make test
      - run: make release VERSION="$GITHUB_REF_NAME"
      # A maintainer adds the notes from the changelog, and publishes the draft.
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "Rookery $GITHUB_REF_NAME" --notes "" bin/release/*
        env:
          GH_TOKEN: ${{ github.token }}
