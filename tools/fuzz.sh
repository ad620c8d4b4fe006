#!/usr/bin/env bash
# Runs each fuzz target for FUZZTIME, one at a time, and stops at the first failure. The failing
# input is saved in testdata/fuzz of its package. Fix the bug and commit that file, which then runs
# as a regression test.
set -euo pipefail
cd "$(dirname "$0")/.."

time=${FUZZTIME:-10s}
out=$(mktemp)
trap 'rm -f "$out"' EXIT

# fuzz PACKAGE TARGET runs one fuzz target, and exits the script if the target fails. If the time
# runs out during an input, go test may fail with "context deadline exceeded" although it found
# nothing. That failure is ignored.
fuzz() {
	if go test -tags invariants -run '^$' -fuzz "^$2\$" -fuzztime "$time" -fuzzminimizetime 5s "./$1" 2>&1 | tee "$out"; then
		return
	fi
	if grep -q 'context deadline exceeded' "$out" && ! grep -qE 'Failing input|panic|fatal error|build failed' "$out"; then
		echo "ok: the time was up in the middle of an input, nothing was found"
		return
	fi
	echo "fuzz target $2 in $1 found something" >&2
	exit 1
}

count=0
while IFS=: read -r file declaration; do
	echo "fuzz ${file%/*} ${declaration#func }"
	fuzz "${file%/*}" "${declaration#func }"
	count=$((count + 1))
done < <(grep -roE --include='*_test.go' '^func Fuzz\w+' internal client test/salvage | sort)

if [ "$count" -eq 0 ]; then
	echo "no fuzz targets found" >&2
	exit 1
fi
echo "$count fuzz targets, $time each, found nothing"
