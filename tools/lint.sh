#!/usr/bin/env bash
# Runs the version of golangci-lint that tools/lint/go.mod pins. Compiling it takes two minutes, so
# the script uses conda-forge's build if micromamba is installed.
set -euo pipefail

module=$(dirname "$0")/lint/go.mod
version=$(sed -n 's|.*golangci-lint/v2 v\([0-9.]*\).*|\1|p' "$module")
prefix=${XDG_CACHE_HOME:-$HOME/.cache}/rookery/golangci-lint-$version
binary=$prefix/bin/golangci-lint

# The linters use much memory. Collecting garbage half as often, and keeping freed pages, saves a
# tenth of their time.
export GOGC=200 GODEBUG=madvdontneed=0
# Each checkout has its own cache, because cached findings have absolute paths, which would match no
# exclusion in another checkout.
GOLANGCI_LINT_CACHE=$(cd "$(dirname "$0")/.." && pwd)/bin/lint-cache
export GOLANGCI_LINT_CACHE

if [ ! -x "$binary" ] && command -v micromamba >/dev/null; then
	micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "golangci-lint=$version" >&2 ||
		echo "conda-forge has no golangci-lint $version for this machine: compiling it" >&2
fi
# golangci-lint cannot read the standard library of a newer Go than the one that built it. The
# script therefore uses conda-forge's build only if that was built with the installed Go release,
# and otherwise compiles the linter. go_version extracts the release, such as go1.26, from its
# input.
go_version() { grep -o 'go1\.[0-9]*' | tail -n 1; }
if [ -x "$binary" ] && [ "$("$binary" version | go_version)" = "$(go env GOVERSION | go_version)" ]; then
	exec "$binary" "$@"
fi
exec go tool -modfile="$module" golangci-lint "$@"
