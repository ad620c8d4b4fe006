#!/usr/bin/env bash
# Runs each fuzz target for FUZZTIME, one at a time, and stops at the first failure. The failing
# input is saved in testdata/fuzz of its package. Fix the bug and commit that file, which then runs
# as a regression test.
#
# The arguments are the directories of the packages to fuzz; the default is all packages. If
# FUZZMINUTES is set, the targets share that time equally, and FUZZTIME is ignored.
#
# If FUZZSECONDS is set, the script begins at the target with the number FUZZFIRST, wraps around,
# and starts no target after that many seconds. It then mutates inputs without coverage guidance,
# because an instrumented build of the server alone takes minutes.
set -euo pipefail
cd "$(dirname "$0")/.."

time=${FUZZTIME:-10s}
out=$(mktemp)
trap 'rm -f "$out"' EXIT

# fuzz PACKAGE TARGET runs one fuzz target, and exits the script if the target fails. If the time
# runs out during an input, go test may fail with "context deadline exceeded" although it found
# nothing. That failure is ignored.
fuzz() {
	local flags=(-test.fuzz "^$2\$" -test.fuzztime "$time" -test.fuzzminimizetime 5s)
	if [ -n "${FUZZSECONDS:-}" ]; then
		# After -args, the go command does not see the flags, and instruments nothing.
		flags=(-v -args "${flags[@]}" -test.fuzzcachedir "$PWD/bin/fuzz/$1")
	fi
	if go test -vet=off -tags invariants -run '^$' "./$1" "${flags[@]}" 2>&1 | tee "$out"; then
		return
	fi
	if grep -q 'context deadline exceeded' "$out" && ! grep -qE 'Failing input|panic|fatal error|build failed' "$out"; then
		echo "ok: the time was up in the middle of an input, nothing was found"
		return
	fi
	echo "fuzz target $2 in $1 found something" >&2
	exit 1
}

# list_targets [DIRECTORY...] prints a line "FILE:func TARGET" for each fuzz target.
list_targets() {
	if [ $# -eq 0 ]; then
		grep -roE --include='*_test.go' '^func Fuzz\w+' internal client examples test/salvage
	fi
	for dir in "$@"; do
		grep -HoE '^func Fuzz\w+' "$dir"/*_test.go || { echo "no fuzz targets in $dir" >&2; return 1; }
	done
}

targets=$(list_targets "$@" | sort)
count=$(grep -c . <<<"$targets")
if [ -n "${FUZZMINUTES:-}" ]; then
	[[ $FUZZMINUTES =~ ^[1-9][0-9]*$ ]] || { echo "the minutes must be a positive integer" >&2; exit 1; }
	time=$(((FUZZMINUTES * 60 + count - 1) / count))s
fi

first=$((${FUZZFIRST:-0} % count))
targets=$(printf '%s\n' "$targets" "$targets" | sed -n "$((first + 1)),$((first + count))p")

finished=0
summary=$'inputs\ttarget'
while IFS=: read -r file declaration; do
	if [ -n "${FUZZSECONDS:-}" ] && ((SECONDS >= FUZZSECONDS)); then
		break
	fi
	echo "fuzz ${file%/*} ${declaration#func } for $time"
	fuzz "${file%/*}" "${declaration#func }"
	inputs=$(sed -n 's/.* execs: \([0-9]*\).*/\1/p' "$out" | tail -n 1)
	summary+=$'\n'"${inputs:-0}"$'\t'"${file%/*} ${declaration#func }"
	finished=$((finished + 1))
done <<<"$targets"

echo "$summary"
echo "$finished of $count fuzz targets, $time each, found nothing"
