# Lint of the whole house. A message says the mend, not only the fault.
version: "2"

run:
  build-tags: [invariants]
  timeout: 10m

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
              desc: write plain Go and go-cmp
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
              desc: write it out; reflection has no place on the write or read path
        storage:
          files:
            - "**/internal/storage/**/*.go"
            - "**/internal/storage/table/*.go"
            - "**/internal/documents/docstore/*.go"
            - "!$test"
            - "!**/*test/*.go"
          deny:
            - pkg: os
              desc: go through vfs, so that a test can pull the plug
            - pkg: context
              desc: storage runs to the end; loops above check ctx between batches
            - pkg: net
              desc: the storage floors know no network
        pure:
          files:
            - "**/internal/base/jsondoc/*.go"
            - "**/internal/base/changevector/*.go"
            - "**/internal/base/sortkey/*.go"
            - "**/internal/query/rql/*.go"
            - "!$test"
          deny:
            - pkg: os
              desc: this package is pure; let the caller read and write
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
      # A parser asks whether the token in hand is one of a few; all the others go the same way.
      ignore-enum-types: internal/query/rql\.(tokenKind|clauseKind|argShape)$

    thelper: # that helpers say so; not what they call their testing.TB
      test: { first: true, name: false, begin: true }
      benchmark: { first: true, name: false, begin: true }
      fuzz: { first: true, name: false, begin: true }
      tb: { first: true, name: false, begin: true }

    staticcheck: # those in the first line are slow, and left to tools/lint/deep.yml
      checks: [all, -SA4017, -SA4018, -SA4023, -SA5012, -S1011,
        -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022, -QF1001, -QF1002]

    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: wait on a channel, a tick or a condition; a sleep hides the event that is waited for
        - pattern: ^fmt\.Print(|f|ln)$
          msg: print to a writer that the caller gives; only commands own standard output
        - pattern: ^print(|ln)$
          msg: log through the *slog.Logger of the constructor

    govet:
      enable: [nilness, unusedwrite]

    modernize: # but not where it makes a line harder to read for a gain that nobody could measure
      disable: [fmtappendf, slicesbackward, stringsbuilder]

    misspell:
      ignore-rules: [alse] # the rest of "false" in a parser

    nolintlint:
      require-explanation: true
      require-specific: true

    revive: # rules that check types once more are in tools/lint/deep.yml
      rules:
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
      # Commands and benchmarks own their output, and wait as a user waits.
      - path: ^(cmd|bench|tools)/
        linters: [forbidigo]
        text: fmt\.Print
      # The end-to-end tests watch a foreign process.
      - path: ^test/e2e/
        linters: [forbidigo]
        text: time\.Sleep
      # What a test leaves open, its temporary folder takes along.
      - path: (_test\.go$|^(cmd|bench|test)/)
        linters: [errcheck]
        text: (Close|Remove|RemoveAll|Rollback|Fprint\w*)` is not checked
      # A test of one kind of thing need not speak of the others.
      - path: _test\.go$
        linters: [exhaustive]
      # These tests ask the real temporary folder what file system it is on.
      - path: ^internal/base/vfs/
        linters: [usetesting]
        text: os\.MkdirTemp
      # A test is its own documentation.
      - path: _test\.go$
        linters: [revive]
        text: exported
      # Standard methods need no sentence of their own.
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
