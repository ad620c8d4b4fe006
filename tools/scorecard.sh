#!/usr/bin/env bash
# Mutation testing: enables each fault (a deliberate bug) of internal/base/mutation, runs the tests
# that should detect it, and prints the test that did. The script fails if a fault is not detected,
# or if the tests fail without a fault, which it checks with the pseudo-fault "none".
#
# FAULTS is a list of the faults to try; the default is "none" and all faults. The tests run with
# -short, unless SHORT is set to the empty string.
set -euo pipefail
cd "$(dirname "$0")/.."

SHORT=${SHORT--short}
# The linker sets this variable to the name of the fault to enable.
symbol=github.com/rookerydb/rookery/internal/base/mutation.active
# The names are the string constants in fault.go, plus stale-read (see raft_modfile_flag).
all_faults="$(sed -n 's/^\t[A-Za-z]* *Fault = "\([a-z-]*\)".*/\1/p' internal/base/mutation/fault.go) stale-read"
missed=0 found=0

# packages prints the packages whose tests should detect a fault, and tags prints the build tags for
# those tests. The tag planted compiles the faults in.
packages() {
	case $1 in
	reuse-nonce) echo "./internal/storage/crypt" ;;
	keep-clear) echo "./internal/storage/secret ./internal/storage" ;;
	trust-torn-record | accept-plain) echo "./internal/storage/journal ./internal/storage" ;;
	trust-pages | trust-place) echo "./internal/storage/page ./internal/storage" ;;
	fit-one-short | keep-hints) echo "./internal/storage/freespace ./internal/storage" ;;
	leak-run) echo "./internal/storage/section ./internal/storage" ;;
	split-loses-entry) echo "./internal/storage/btree ./internal/storage" ;;
	keep-lost-dictionary | forget-use) echo "./internal/storage/compression" ;;
	lose-merged) echo "./internal/documents/counter" ;;
	skip-table | add-entry | miss-conflict) echo "./internal/documents/bundle" ;;
	keep-round | roll-up-rest) echo "./internal/documents/timeseries" ;;
	trust-plan | tell-early | clean-under-reader | forget-waiter | forget-early) echo "./internal/database" ;;
	keep-counters | hold-nothing | release-nothing | stale-record | skip-read-set | keep-refused | decide-twice | lease-moves | keep-old-date | \
		forget-version | restore-anew) echo "./test/model" ;;
	ignore-key | forget-waiting | drop-lost | pass-failed | forget-retry) echo "./internal/tasks/subscription" ;;
	skip-cluster-tombstone | retain-in-arrival-order | revert-skips-schema) echo "./test/metamorphic" ;;
	mark-early) echo "./internal/tasks/transfer" ;;
	manifest-early | ship-unconfirmed | retain-unproven | resume-blind | keep-timeline) echo "./internal/tasks/backup" ;;
	reuse-id | repeat-uncertain | trust-change) echo "./internal/cluster" ;;
	promise-early | reuse-context | forget-commit | stale-read) echo "./internal/cluster/raft" ;;
	take-older | keep-removed | keep-life | forget-age | send-in-order) echo "./internal/cluster/gossip" ;;
	foreign-etag | merge-sent | claim-known | merge-cuts | claim-uncopied | forget-beyond | forget-owed | trust-behind | trust-dropped) echo "./internal/tasks/feed" ;;
	echo | receive-unmarked | revive-own | rank-own-decisions | trust-foreign | confirm-uncopied | hold-on-sender | trust-hash | return-deleted) echo "./internal/tasks/replication" ;;
	none) echo "./internal/tasks/replication ./internal/tasks/feed ./internal/storage ./internal/storage/compression ./internal/documents/counter ./internal/documents/bundle ./internal/documents/timeseries ./internal/database ./test/model ./internal/tasks/transfer ./internal/tasks/backup ./internal/tasks/subscription ./internal/cluster ./internal/cluster/raft ./internal/cluster/gossip" ;;
	*) echo "./internal/storage" ;;
	esac
}
tags() {
	case $1 in
	skip-images | accept-plain) echo "invariants planted encrypted" ;;
	*) echo "invariants planted" ;;
	esac
}
# The fault stale-read is not in Rookery's code: it is a patch that makes the Raft library serve
# reads as its version 3.6 did. For that fault, raft_modfile_flag creates a patched copy of the
# library, and prints the flag that builds with the copy. For other faults, it prints nothing.
raft_modfile_flag() {
	[[ $1 == stale-read ]] || return 0
	cp -r "$(go list -m -f '{{.Dir}}' go.etcd.io/raft/v3)" "$patched/raft"
	chmod -R u+w "$patched/raft"
	(cd "$patched/raft" && git apply "$OLDPWD/internal/cluster/raft/testdata/stale-read.patch")
	cp go.sum "$patched/go.sum"
	go mod edit -print -replace "go.etcd.io/raft/v3=$patched/raft" >"$patched/go.mod"
	echo "-modfile=$patched/go.mod"
}
# needs_simulation reports whether a fault needs the cluster simulation, as faults in the Raft log,
# in membership and in strict databases do.
needs_simulation() {
	case $1 in
	forget-vote | read-unapplied | forget-members | apply-twice) return 0 ;;
	skip-write-set-validation | stale-strict-read | acknowledge-early) return 0 ;;
	esac
	return 1
}
# Some faults are detected by "make histories", which checks what the clients of real server
# processes observe. For such a fault, anomaly prints the anomaly that must be reported. For other
# faults, it returns 1.
anomaly() {
	case $1 in
	skip-guard) echo "lost update" ;;
	stale-load) echo "not linearizable" ;;
	*) return 1 ;;
	esac
}
# test_flags prints the flags that select the relevant tests in packages that have many.
test_flags() {
	case $1 in
	skip-cluster-tombstone | retain-in-arrival-order | revert-skips-schema) echo "-run TestSeeds -short=false -seeds 300 -shrink=false" ;;
	trust-plan) echo "-run TestPatch_" ;;
	tell-early) echo "-run TestChanges_" ;;
	forget-waiter) echo "-run TestAwait_" ;;
	forget-early) echo "-run TestConsumer_" ;;
	skip-table) echo "-run TestFeed_ -rapid.shrinktime=1s -rapid.nofailfile" ;;
	add-entry) echo "-run TestReplicas_ -rapid.shrinktime=1s -rapid.nofailfile" ;;
	miss-conflict) echo "-run TestAddConflict_" ;;
	return-deleted) echo "-run TestSet_Census" ;;
	take-older | keep-removed | keep-life | forget-age) echo "-run TestTable_ -short=false" ;;
	promise-early | reuse-context | forget-commit) echo "-run TestLog_ -short=false" ;;
	foreign-etag | merge-sent | claim-known | merge-cuts | claim-uncopied | forget-beyond | forget-owed | trust-behind | trust-dropped) echo "-run TestModel|TestPosition_ -short=false" ;;
	echo | receive-unmarked | revive-own | rank-own-decisions | trust-foreign | confirm-uncopied | hold-on-sender | trust-hash) echo "-run TestExchange_" ;;
	clean-under-reader) echo "-run TestContent_" ;;
	keep-counters | hold-nothing | release-nothing | stale-record | skip-read-set | keep-refused | decide-twice | lease-moves | keep-old-date | \
		forget-version | restore-anew)
		echo "-run TestDatabase_ -rapid.shrinktime=1s -rapid.nofailfile" ;;
	esac
}

# The patched Raft library is kept outside the project, because the project's checks read all Go
# files in it. The trap also removes the failing inputs that the test library rapid has saved.
patched=$(mktemp -d)
trap 'rm -rf "$patched"; find internal test/model -path "*/testdata/rapid" -prune -exec rm -rf {} +' EXIT

printf '%-22s %-8s %s\n' fault seconds "found by"
# The verdict is "ok" if the tests did not detect the fault. Otherwise it says what failed. A failed
# build does not count as a detection.
for fault in ${FAULTS:-none $all_faults}; do
	start=$SECONDS
	# shellcheck disable=SC2046,SC2086 # lists of words
	if needs_simulation "$fault"; then
		if out=$(make -s simulation PLANTED="$fault" SEEDS=1000 2>&1); then verdict=ok; else verdict=$(grep -m1 -oE 'seed [0-9]+ fails|build failed' <<<"$out") || verdict="an error"; fi
	elif wanted=$(anomaly "$fault"); then
		out=$(make -s histories PLANTED="$fault" HISTORY_ROUNDS=1 2>&1) || true
		verdict=$(grep -m1 -oE "anomaly: $wanted in [a-z-]+" <<<"$out") || verdict=ok
	elif out=$(go test $(raft_modfile_flag "$fault") -count=1 $SHORT -failfast -timeout 10m -tags "$(tags "$fault")" -ldflags "-X $symbol=$fault" $(packages "$fault") $(test_flags "$fault") 2>&1); then
		verdict=ok
	else
		verdict=$(grep -m1 -oE -- '--- FAIL: [A-Za-z0-9_]+|^panic: .*|^fatal error: .*|build failed' <<<"$out" | sed 's/^--- FAIL: //') || verdict="an error"
	fi
	if [[ $fault == none ]]; then
		[[ $verdict == ok ]] || { printf '%s\n' "$out"; echo "the tests fail without a planted fault" >&2; exit 1; }
		verdict="nothing, as it must be"
	elif [[ $verdict == ok || $verdict == "build failed" ]]; then
		verdict="NOTHING ($verdict)"
		missed=$((missed + 1))
	else
		found=$((found + 1))
	fi
	printf '%-22s %-8s %s\n' "$fault" $((SECONDS - start)) "$verdict"
done
echo "$found faults found, $missed missed"
[[ $missed == 0 ]]
