#!/usr/bin/env bash
# Runs the version of golangci-lint that tools/lint/go.mod pins. The first run compiles it, because it
# cannot read the standard library of a newer Go than the one that built it.
set -euo pipefail

# The linters use much memory. Collecting garbage half as often, and keeping freed pages, saves a
# tenth of their time.
export GOGC=200 GODEBUG=madvdontneed=0
# Each checkout has its own cache, because cached findings have absolute paths, which would match no
# exclusion in another checkout.
GOLANGCI_LINT_CACHE=$(cd "$(dirname "$0")/.." && pwd)/bin/lint-cache
export GOLANGCI_LINT_CACHE

exec go tool -modfile="$(dirname "$0")/lint/go.mod" golangci-lint "$@"
