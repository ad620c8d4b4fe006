# Linters for the whole module. Each message says how to fix the finding.
version: "2"

run:
  build-tags: [invariants, operations, examples, nettools]
  timeout: 20m

linters:
  default: none
  enable:
    - bodyclose
    - containedctx
    - depguard
    - errcheck
    - errorlint
    - exhaustive
    - fatcontext
    - forbidigo
    - govet
    - ineffassign
    - misspell
    - modernize
    - nolintlint
    - revive
    - sloglint
    - staticcheck
    - thelper
    - unconvert
    - unused
    - usetesting
    - whitespace

  settings:
    depguard:
      rules:
        everywhere:
          files: ["$all"]
          deny:
            - pkg: github.com/stretchr/testify
              desc: use package testing and go-cmp
            - pkg: github.com/pkg/errors
              desc: wrap with fmt.Errorf and %w
            - pkg: math/rand$
              desc: use math/rand/v2, seeded by the caller
            - pkg: io/ioutil
              desc: use io and os
            - pkg: log$
              desc: take a *slog.Logger in the constructor
        product:
          files: ["**/internal/**/*.go", "!$test", "!**/*test/*.go"]
          deny:
            - pkg: reflect
              desc: write explicit code; reflection is not allowed on the read or write path
        storage:
          files:
            - "**/internal/storage/**/*.go"
            - "**/internal/storage/table/*.go"
            - "**/internal/documents/docstore/*.go"
            - "!$test"
            - "!**/*test/*.go"
          deny:
            - pkg: os
              desc: use vfs, so that tests can simulate a power cut
            - pkg: context
              desc: storage operations cannot be canceled; check ctx between batches in the caller
            - pkg: net
              desc: storage packages must not use the network; do that in a higher layer
        pure:
          files:
            - "**/internal/base/jsondoc/*.go"
            - "**/internal/base/changevector/*.go"
            - "**/internal/base/sortkey/*.go"
            - "**/internal/query/rql/*.go"
            - "!$test"
          deny:
            - pkg: os
              desc: this package is pure; do the I/O in the caller
            - pkg: time
              desc: this package is pure; take instants as arguments

    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (net/http.ResponseWriter).Write

    errorlint:
      errorf-multi: true

    exhaustive:
      default-signifies-exhaustive: true
      # The parser tests for a few kinds of tokens, and treats all others alike.
      ignore-types: internal/query/rql\.(tokenKind|clauseKind|signature)$

    thelper: # require t.Helper(), but accept any parameter name
      test: { first: true, name: false, begin: true }
      benchmark: { first: true, name: false, begin: true }
      fuzz: { first: true, name: false, begin: true }
      tb: { first: true, name: false, begin: true }

    staticcheck: # the checks excluded in the first line are slow; tools/lint/deep.yml runs them
      checks: [all, -SA4017, -SA4018, -SA4023, -SA5012, -S1011,
        -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1001, -QF1002]

    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait for the event itself, with a channel, a ticker or a condition
        - pattern: ^fmt\.Print(|f|ln)$
          msg: print to a writer from the caller; only commands may use standard output
        - pattern: ^(strings|unicode)\.To(Lower|Upper)$
          msg: use package unicode15, so that stored names do not depend on the Go release
        - pattern: ^print(|ln)$
          msg: use the *slog.Logger that was passed to the constructor

    govet:
      enable: [nilness, unusedwrite]

    modernize: # except for rewrites that hurt readability without a measurable gain
      disable: [slicesbackward, stringsbuilder]

    misspell:
      ignore-rules: [alse] # the rest of "false" in a parser

    nolintlint:
      require-explanation: true
      require-specific: true

    revive: # rules that repeat type checking are in tools/lint/deep.yml
      rules:
        - name: argument-limit # group further parameters in a struct
          arguments: [6]
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: empty-lines
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: exported
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: superfluous-else
        - name: unreachable-code
        - name: var-naming
          arguments: [[], [], [{skip-package-name-checks: true}]]

    sloglint:
      no-global: all
      static-msg: true
      key-naming-case: snake
      msg-style: lowercased

  exclusions:
    generated: strict
    presets: []
    rules:
      # Commands, benchmarks and tools may print to standard output.
      - path: ^(cmd|bench|tools)/
        linters: [forbidigo]
        text: fmt\.Print
      # Only the server stores names.
      - path-except: ^internal/
        linters: [forbidigo]
        text: package unicode15
      - path: (_test\.go$|^internal/base/unicode15/)
        linters: [forbidigo]
        text: package unicode15
      # End-to-end tests poll a separate process.
      - path: ^test/e2e/
        linters: [forbidigo]
        text: time\.Sleep
      # Tests, commands and benchmarks may ignore errors from cleanup and printing.
      - path: (_test\.go$|^(cmd|bench|test)/)
        linters: [errcheck]
        text: (Close|Remove|RemoveAll|Rollback|Fprint\w*)` is not checked
      # S2 is part of the formats of journals and backups.
      - linters: [staticcheck]
        text: s2\.Encode is deprecated
      # A test may handle only the enum values that it covers.
      - path: _test\.go$
        linters: [exhaustive]
      # These tests inspect the file system of the real temporary directory.
      - path: ^internal/base/vfs/
        linters: [usetesting]
        text: os\.MkdirTemp
      # Exported names in tests need no comments.
      - path: _test\.go$
        linters: [revive]
        text: exported
      # Standard methods need no comments.
      - linters: [revive]
        text: exported method \S+\.(Error|Kind|String|Unwrap|Close|Is|MarshalJSON|UnmarshalJSON) should have comment

formatters:
  enable: [gofumpt] # "make fmt" adds goimports, which starts a process for each file
  settings:
    gofumpt:
      module-path: github.com/rookerydb/rookery

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
