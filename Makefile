# make          what to run before every commit: format, vet, lint, layers, fast tests
# make test     that, and the tests with the real binary; installs what it needs
# make demo     a node with sample data on 127.0.0.1:8080
# make help     all targets

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := commit

# A checkout that belongs to somebody else has no version to stamp; COMMIT below says what it can. With the same flags for all, the binary, the tests and
# the linters share what is compiled.
# Nothing that is built here is for a debugger, and compiler and linker collect garbage only beyond 1 GiB: that saves a third of their time.
NO_DEBUGGER := -dwarf=false
export GOFLAGS := $(GOFLAGS) -buildvcs=false -trimpath -gcflags=all=$(NO_DEBUGGER) '-toolexec=env GOGC=off GOMEMLIMIT=1GiB'
export CGO_ENABLED := 0

# The commit, as internal/base/release reads it; a source archive brings its own. VERSION gives the build another name.
comma := ,
COMMIT := $(if $(wildcard .git),$(shell git log -1 --no-show-signature --format='%ct,%H,' 2>/dev/null)$(shell git describe --tags --match 'v[0-9]*' 2>/dev/null)$(if $(shell git status --porcelain 2>/dev/null),$(comma)dirty))
VERSION ?=
LDFLAGS := -s -w -X github.com/rookerydb/rookery/internal/base/release.stamped=$(COMMIT) -X main.version=$(VERSION)
TAGS := -tags invariants
TOOL := go tool -modfile=tools/go.mod
LINT := tools/lint.sh

# Packages that are tested at once: one more than there are processors, because some tests wait for timers.
AT_ONCE ?= $(shell echo $$(( $$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN) + 1 )))

FUZZTIME ?= 10s
SEEDS ?= 2000
FIRST ?= 1
CRASH_IMAGES ?= 100000
SAME_ANSWER_RUNS ?= 200
QUESTIONS ?= 200000
KILL_LOOPS ?= 20
HISTORY_ROUNDS ?= 4
MINUTES ?= 30
# What "make test" runs of the tests that start the real binary; "make e2e" runs all.
MAIN_E2E := KeepsAcknowledgedWrites|TestStart|TestGuides|TestVersion|TestHealthcheck
CHECKS ?= 1000
# The binary that tests start, and the target that builds it.
BIN ?= $(CURDIR)/bin/rookery
BUILT ?= build
# Parts of "make deep"; with WITHIN, a time such as 10m, only those whose sources have changed, and as many as fit.
PARTS ?=
WITHIN ?=
PKG ?= ./...
BASE ?= main
BENCH ?= .
ROUNDS ?= 3
# Packages in which most goroutines meet; "make race" takes all.
RACE ?= ./internal/database ./internal/query/index ./internal/cluster ./internal/cluster/transport ./internal/documents/changes ./internal/server/operation ./internal/tasks/job ./internal/tasks/replication ./internal/tasks/subscription
# Long tests there in which one thing happens after the other.
ALONE := KeepsItsPromises|HundredNodes|Model|Compact|Replay|OverParts|MakesRoom|MoreThanOneRun
# Tests that the race detector makes ten times as long; "make race" has them.
LONG_RACED := TestSet_Random|Behind|NothingCrossesTwice|ArriveWhole|LongAttachment|TestMentor_|HandOver_Leaves|TestPropose_S|SixJoin|TestRemoval_|TestValues_|TestOpen_|TestCluster_Refuses|FullDisk|WideningEnds|MapOnlyWhat|KeepsTheNewest|IsDeterministic|TestRecover_
# Short tests that still take a second or more. "make" leaves them out, to stay under two minutes when all others have to run; "make fast" and "make test" have them.
SLOW := Hostile|SameAnswer_(ByIndexAndByLook|Shops)|TestShortSequences|TestOptions_GiveTheSame|TestDemoCluster_Says|TestRun_(SavesWhat|UsesWhat|TakesWhat)|TestSet_(Random|NothingCrosses)
SLOW := $(SLOW)|WhoIsGoneIsDropped|EveryClientSeesEvery|KeepsItsPromises|GivesWayToWrites|IsFoundOrHarmless|TestTransactions_SurvivePower|GoesOnWhereItStopped|TestService_(Matches|KeepsABounded)
SLOW := $(SLOW)|HoldBackTheDisk|NowLocksOut|CutAnywhereLeaves|ReusesFreedSpace|TestReplicas_TakeTurns|AnOperatorCannotRise|OnlyItsNodeHas|HundredNodes|AnswersAtTheEndOfTheArray|TestClusterOverview_FullDisk
# For what compiles everything once more and runs briefly: without inlining, compiling takes a third less. The runtime and its timers keep it.
QUICKLY := -gcflags='all=-l $(NO_DEBUGGER)' $(foreach code,runtime internal/... sync/... time,-gcflags='$(code)=$(NO_DEBUGGER)')
# Code without goroutines that computes a lot, so that the race detector would only slow it down.
UNWATCHED := $(foreach code,modernc.org/... github.com/klauspost/... github.com/rookerydb/rookery/internal/storage/compression/zdict,-gcflags='$(code)=-race=false -l $(NO_DEBUGGER)')
RACED := -race $(TAGS) $(QUICKLY) $(UNWATCHED)
# Tests that go on for as long as one likes, and the packages in which "make crash" and "make answers" run them.
DEEP := Crash|PowerCut|SameAnswer
CRASHED := ./internal/storage/... ./internal/database/...
ASKED := ./internal/query ./internal/server/api
# What must work in a 32-bit program, whose integers and addresses are narrower.
WORDS32 ?= ./internal/base/... ./internal/storage/... ./internal/documents/... ./internal/database
# The memory of make small, and what runs its programs in such a place, as "systemd-run --user --scope -p MemoryMax=256M".
SMALL_MIB ?= 256
SMALL_RUN ?=
CROSS ?= linux/arm64 linux/386 linux/arm darwin/arm64 windows/amd64

.PHONY: commit
commit: SKIPPED = $(SLOW)
commit: check fast ## format, vet, lint, layers, fast tests: before every commit

# Model tests repeat the same histories here, so that a failure is that of a change; "make" and "make sim" try new ones.
test: export RAPID_SEED := $(or $(RAPID_SEED),20261223)

.PHONY: test
test: ## the tests for every change, within twelve minutes from nothing; installs what they need
	$(MAKE) -j3 --output-sync=line test-plain test-ahead
	$(MAKE) test-race

# Two lanes side by side: what compiles and computes, and what mostly waits for downloads, a browser, a disk or a client.
.PHONY: test-plain
test-plain:
	$(MAKE) checked test-setup
	$(MAKE) test-go test-program BUILT=checked BIN=$(CURDIR)/bin/checked/rookery

# The race detector needs everything compiled once more. At the lowest priority, that takes the moments in which the other lanes wait.
.PHONY: test-ahead
test-ahead:
	if command -v $$(go env CC) >/dev/null; then CGO_ENABLED=1 nice -n 19 go list -export -test -deps $(RACED) $(RACE) >/dev/null; fi

.PHONY: test-setup
test-setup:
	$(MAKE) studio-check
	$(MAKE) test/e2e/node_modules/.package-lock.json
	tools/browser.sh
	$(LINT) version

.PHONY: test-go
test-go:
	$(MAKE) fmt-check lint
	$(MAKE) fast

.PHONY: test-program
test-program:
	$(MAKE) clients KILL_LOOPS=5
	$(MAKE) studio-test VIEWS=:main
	$(MAKE) released-data

.PHONY: deep
deep: ## the long tests: PARTS names some, "make deep-list" shows them; what passes is noted in test/deep/passed.tsv
	go run ./test/deep $(if $(WITHIN),-stale -within $(WITHIN)) $(PARTS)

.PHONY: deep-list
deep-list: ## the parts of "make deep", and which of them have changed sources
	go run ./test/deep -list

.PHONY: release-check
release-check: ## the gates of a release: all is committed, and every test has passed with these sources
	test -z "$$(git status --porcelain)" || { echo "commit your changes first"; exit 1; }
	$(MAKE) test
	go run ./test/deep -stale

.PHONY: ci
ci: ## what CI runs, nothing else
	.ci/run

## --- looking at the code

.PHONY: check
check: fmt-check lint layers ## format, linters (go vet among them), layers

.PHONY: fmt
fmt: ## format every Go file
	$(LINT) fmt -E gofumpt,goimports

# "lint" checks the format of all that it compiles. This is for the rest: other modules, test data, and files for other systems.
.PHONY: fmt-check
fmt-check:
	$(LINT) fmt --diff bench/peers packaging test/released/testdata $$(go list $(TAGS) -f '{{range .IgnoredGoFiles}}{{$$.Dir}}/{{.}} {{end}}' ./...)

.PHONY: vet
vet: ## go vet
	go vet $(TAGS) ./...

.PHONY: lint
lint: ## the linters of .golangci.yml
	$(LINT) run

.PHONY: lint-deep
lint-deep: ## the slow rules of the linters
	$(LINT) run --config tools/lint/deep.yml
	tools/inlining.sh

.PHONY: inlining
inlining: ## that the compiler inlines the functions of hot loops that tools/inlined.txt lists
	tools/inlining.sh

.PHONY: mend
mend: fmt ## format, and let the linters repair what they can
	$(LINT) run --fix

.PHONY: layers
layers: ## imports against internal/archtest/layers.txt, and what files may say
	go test -short -vet=off $(TAGS) ./internal/archtest

## --- tests

# Disks in memory make much garbage: collecting it less often saves a fifth of the time.
.PHONY: fast
fast: ## all unit tests, the deep ones at a short size
	GOGC=400 go test -short -vet=off $(TAGS) -p $(AT_ONCE) $(if $(SKIPPED),-skip '$(SKIPPED)') ./...

.PHONY: unit
unit: ## unit tests at their whole size, but for those that "make crash answers" runs for longer
	go test $(TAGS) -timeout 15m -skip '$(DEEP)' $(CRASHED) $(ASKED)
	go test $(TAGS) -timeout 15m $$(go list ./... | grep -vE '/test/(e2e|released)' | grep -vxFf <(go list $(CRASHED) $(ASKED)))

.PHONY: race
race: ## the tests of all packages with the race detector and invariants; long ones that do one thing after the other stay out
	CGO_ENABLED=1 go test -race -short -vet=off $(TAGS) -timeout 40m $(UNWATCHED) -skip '$(DEEP)|$(ALONE)' $$(go list ./... | grep -vE '/test/(e2e|released)')

# The race detector needs a C compiler; where there is none, this says so and goes on. Left out is what takes long and does one thing after the other, and the
# script engine, which is translated from C and has no goroutines.
.PHONY: test-race
test-race:
	if command -v $$(go env CC) >/dev/null; then \
		CGO_ENABLED=1 go test $(RACED) -short -vet=off -p $(AT_ONCE) -timeout 15m -skip '$(DEEP)|$(ALONE)|$(LONG_RACED)' $(RACE); \
	else \
		echo "race detector left out: it needs a C compiler, and there is no $$(go env CC)"; \
	fi

# The same tests where pages are read into memory, and where they are encrypted.
.PHONY: variants
variants: ## storage and the floors above it without mappings, and storage encrypted
	go test -short -tags "invariants nomapping" ./internal/storage/... ./internal/documents/docstore ./internal/database ./internal/query
	go test -short -tags "invariants encrypted" ./internal/storage ./internal/storage/journal ./internal/storage/table

.PHONY: crash
crash: ## power cuts: CRASH_IMAGES of them; and SAME_ANSWER_RUNS histories under many options
	ROOKERY_CRASH_IMAGES=$(CRASH_IMAGES) ROOKERY_SAME_ANSWER_RUNS=$(SAME_ANSWER_RUNS) \
		go test -count=1 $(TAGS) -timeout 30m -run '$(DEEP)' -v $(CRASHED) \
		| grep -vE '^=== (RUN|PAUSE|CONT)'

.PHONY: answers
answers: ## QUESTIONS to indexes and whole databases, each answered without them as well; SEED replays one history
	ask() { go test -count=1 $(TAGS) -timeout 30m -run "$$2" -v ./internal/$$1 -rapid.checks=$$(( $(QUESTIONS) / $$3 + 1 )) $(if $(SEED),-rapid.seed=$(SEED)) | grep -vE '^=== (RUN|PAUSE|CONT)'; }; \
	ask query SameAnswer 80 & first=$$!; \
	ask server/api SameAnswer_WholeDatabases 400; ask server/api SameAnswer_Shops 200; wait $$first

.PHONY: scorecard
scorecard: ## plant each known fault of storage and documents, and see which test finds it; FAULTS names some
	FAULTS="$(FAULTS)" tools/scorecard.sh

.PHONY: fuzz
fuzz: ## each fuzz target for FUZZTIME
	FUZZTIME=$(FUZZTIME) tools/fuzz.sh

.PHONY: small
small: ## the storage suite, and a node under load, within SMALL_MIB of memory; SMALL_RUN may confine them harder
	for tests in TestSmall TestServer_WorksWithin; do \
		ROOKERY_SMALL_MIB=$(SMALL_MIB) ROOKERY_SMALL_RUN='$(SMALL_RUN)' go test -count=1 -timeout 10m -v -run $$tests ./test/e2e | grep -v '^=== RUN'; \
	done

.PHONY: test32
test32: ## the unit tests of 32-bit programs: ground, storage and documents
	if GOARCH=386 go test ./internal/base/fault >/dev/null 2>&1; then \
		GOARCH=386 go test -short -timeout 5m $(TAGS) $(WORDS32); \
	else \
		echo "this machine runs no 32-bit programs: their tests are only compiled"; \
		GOARCH=386 go vet $(TAGS) $(WORDS32); \
	fi

.PHONY: sim
sim: ## model tests with CHECKS histories each; SEED replays one
	packages=$$(grep -rl --include='*_test.go' '"pgregory.net/rapid"' internal | xargs -n1 dirname | sort -u | sed 's|^|./|'); \
	go test -count=1 $(TAGS) -timeout 60m $$packages -rapid.checks=$(CHECKS) $(if $(SEED),-rapid.seed=$(SEED))

.PHONY: e2e
e2e: $(BUILT) test/e2e/node_modules/.package-lock.json ## the real binary and the official clients
	rm -rf bin/traffic
	cd test/e2e && ROOKERY_TRAFFIC=$(CURDIR)/bin/traffic ROOKERY_BIN=$(BIN) npm test
	ROOKERY_TRAFFIC=$(CURDIR)/bin/traffic go test -count=1 -run TestTraffic -v ./internal/server/api
	ROOKERY_BIN=$(BIN) ROOKERY_KILL_LOOPS=$(KILL_LOOPS) go test -count=1 -timeout 20m ./test/e2e

.PHONY: clients
clients: $(BUILT) test/e2e/node_modules/.package-lock.json ## the newest official client, and a server that is killed KILL_LOOPS times
	cd test/e2e && ROOKERY_CLIENTS=newest ROOKERY_BIN=$(BIN) npm run test:together
	ROOKERY_BIN=$(BIN) ROOKERY_KILL_LOOPS=$(KILL_LOOPS) go test -count=1 -vet=off $(TAGS) -timeout 10m -run '$(MAIN_E2E)' ./test/e2e

.PHONY: external
external: $(BUILT) ## replication between clusters of real processes: both ways, hubs and sinks, failover, an SSH tunnel, and as root a firewall
	ROOKERY_BIN=$(BIN) go test -count=1 -vet=off $(TAGS) -timeout 10m -parallel 4 ./test/replication

.PHONY: acme
acme: $(BUILT) ## public certificates from Pebble, a test authority on loopback: all challenges, a stop at each step, renewals
	go build -C tools/pebble -o $(CURDIR)/bin/acme/ tool
	ROOKERY_PEBBLE=$(CURDIR)/bin/acme ROOKERY_BIN=$(BIN) go test -count=1 -vet=off $(TAGS) -timeout 10m -run Pebble ./internal/server/acme ./internal/server/security ./internal/server/node ./test/e2e

.PHONY: targets
targets: $(BUILT) ## backups to MinIO, Azurite and OpenSSH on loopback: object lock, few permissions, connections cut in each request
	tools/targets.sh
	ROOKERY_TARGETS=$(CURDIR)/bin/targets ROOKERY_BIN=$(BIN) go test -count=1 -vet=off $(TAGS) -timeout 10m -parallel 4 ./test/targets

.PHONY: etl
etl: $(BUILT) ## ETL to real servers on loopback: repeated batches, fences, refused documents, lost commits, outages, and a killed owner
	tools/etl.sh
	ROOKERY_ETL=$(CURDIR)/bin/etl ROOKERY_BIN=$(BIN) go test -count=1 -vet=off -tags 'invariants kfake' -timeout 15m -parallel 4 ./test/etl

.PHONY: histories
histories: ## check what clients of three real nodes see in HISTORY_ROUNDS of kills, pauses and cuts; SEED repeats the faults, PLANTED names a bug to find
	go build $(if $(PLANTED),-tags 'invariants planted' -ldflags '-X github.com/rookerydb/rookery/internal/storage/planted.active=$(PLANTED)',$(TAGS)) -o bin/histories/ ./cmd/rookery
	go test -count=1 -vet=off $(TAGS) -timeout $$((10 + 2 * $(HISTORY_ROUNDS)))m -v -run TestHistories ./test/histories \
		-binary $(CURDIR)/bin/histories/rookery -out $(CURDIR)/bin/histories -rounds $(HISTORY_ROUNDS) $(if $(SEED),-seed $(SEED))
	go test -count=1 -vet=off $(TAGS) -run TestMatrix_SeveralNodes ./test/isolation

# The first commit that builds and replicates databases, and one each with cluster version 2, 3, 4 and 5.
OLD ?= 9d545a88 207e5875 e486281f 83ada59b bdcf38bf

.PHONY: upgrade
upgrade: ## upgrade three real nodes under load from each commit in OLD, roll back, and switch on; prints the longest pause of each step
	go build $(TAGS) -o bin/upgrade/ ./cmd/rookery
	go test -count=1 -vet=off $(TAGS) -timeout 20m -v ./test/upgrade -binary $(CURDIR)/bin/upgrade/rookery -old '$(OLD)' -out $(CURDIR)/bin/upgrade

.PHONY: chaos
chaos: checked ## kill, pause and cut off three real nodes for MINUTES (such as 0.5) while clients write, then check that all is there; SEED repeats the faults
	go test -count=1 -vet=off $(TAGS) -timeout 0 -v -run TestChaos ./test/chaos \
		-binary $(CURDIR)/bin/checked/rookery -out $(CURDIR)/bin/chaos -minutes $(MINUTES) $(if $(SEED),-seed $(SEED))

.PHONY: subscription-kills
subscription-kills: $(BUILT) ## kill the owner of a subscription KILLS times among three real nodes under load; prints gaps, and documents missed and repeated
	go test -count=1 -vet=off $(TAGS) -timeout 20m -v -run TestSubscriptionKills ./test/chaos -binary $(BIN) -kills $(or $(KILLS),30)

.PHONY: failover-times
failover-times: ## measure the time until a leader with a hanging disk is replaced, and the longest gap of clients when a host vanishes
	go test -count=1 -vet=off $(TAGS) -v -run TestFailoverTimes ./test/chaos -times 5

# BRIEF says that it will run for less time than inlining takes.
.PHONY: bin/simulation.test
bin/simulation.test:
	go run ./test/simulation/repeatable bin/repeatable
	CGO_ENABLED=0 go test -vet=off $(if $(BRIEF),$(QUICKLY)) -overlay=bin/repeatable/overlay.json $(if $(PLANTED),-tags planted) -c -o $@ ./test/simulation

.PHONY: simulation
simulation: bin/simulation.test ## whole nodes in virtual time, with all that can happen to them: SEEDS of them, from FIRST on; PLANTED names a fault to look for
	ROOKERY_PLANTED=$(PLANTED) bin/simulation.test -test.v -test.timeout 1h $(if $(PLANTED),-test.failfast) -test.run 'TestSimulation|TestRepeats' -seeds $(SEEDS) -first $(FIRST)

.PHONY: subscription-failovers
subscription-failovers: bin/simulation.test ## lose the owner of a subscription FAILOVERS times in virtual time: nothing is missed; prints the gaps
	bin/simulation.test -test.v -test.timeout 1h -test.run 'TestFailovers$$' -failovers $(or $(FAILOVERS),2000) -first $(FIRST)

.PHONY: etl-failovers
etl-failovers: bin/simulation.test ## lose the owner of an ETL task ten times for each of ETL_SEEDS in virtual time: nothing is missed or loaded twice
	bin/simulation.test -test.timeout 1h -test.run 'TestETLFailovers$$' -etl-seeds $(or $(ETL_SEEDS),50) -first $(FIRST)

.PHONY: backups
backups: $(BUILT) ## backups and restores of random databases, at random points, with power cuts and failing targets
	ROOKERY_BIN=$(BIN) go test -count=1 -vet=off $(TAGS) -timeout 20m ./internal/tasks/backup/... ./test/backup

.PHONY: released-data
released-data: $(BUILT) ## that data of earlier releases opens whole
	ROOKERY_BIN=$(BIN) go test -count=1 -vet=off -run Data ./test/released

.PHONY: released
released: $(BUILT) test/e2e/node_modules/.package-lock.json ## that data, programs, commands and settings of earlier releases work as before
	ROOKERY_BIN=$(BIN) go test -count=1 -vet=off -timeout 15m ./test/released

%/node_modules/.package-lock.json: %/package-lock.json %/package.json
	command -v npm >/dev/null || { echo "the end-to-end tests and the Studio need Node.js 20.19 or newer, with npm"; exit 1; }
	cd $* && npm ci
	touch $@

## --- the Studio

.PHONY: studio
studio: studio/ui/node_modules/.package-lock.json ## build the Studio from studio/ui into studio/dist, which is committed
	cd studio/ui && npm run format && npm run check && npm run build

.PHONY: studio-check
studio-check: studio/ui/node_modules/.package-lock.json ## that the sources are sound, and studio/dist is what they build
	cd studio/ui && npm run check && npm run build -- --outDir $(CURDIR)/bin/studio --emptyOutDir
	diff -r bin/studio studio/dist || { echo "studio/dist is not what studio/ui builds: run make studio, and commit both"; exit 1; }

.PHONY: studio-test
studio-test: $(BUILT) studio/ui/node_modules/.package-lock.json test/e2e/node_modules/.package-lock.json ## the Studio in a real browser; ROOKERY_PICTURES=1 renews the pictures of the documentation
	tools/browser.sh
	cd studio/ui && ROOKERY_BIN=$(BIN) npm run test$(VIEWS)

.PHONY: golden
golden: ## rewrite golden files; read the diff as a reviewer would
	packages=$$(grep -rl --include='*_test.go' 'flag.Bool("update"' internal cmd | xargs -n1 dirname | sort -u | sed 's|^|./|'); \
	go test -count=1 $(TAGS) $$packages -update
	go test -count=1 -run TestGuides ./test/e2e -update
	git diff --stat

.PHONY: cross
cross: ## builds for the other systems
	for target in $(CROSS); do \
		echo "build for $$target"; \
		GOOS=$${target%/*} GOARCH=$${target#*/} go build ./...; \
	done

## --- measuring

.PHONY: bench
bench: ## compare ten runs of BENCH in PKG with those of BASE
	rm -rf bin/base && git worktree prune && git worktree add --detach bin/base $(BASE)
	(cd bin/base && go test -run '^$$' -bench '$(BENCH)' -count 10 $(PKG)) | tee bin/bench.base.txt
	git worktree remove --force bin/base
	go test -run '^$$' -bench '$(BENCH)' -count 10 $(PKG) | tee bin/bench.new.txt
	$(TOOL) benchstat bin/bench.base.txt bin/bench.new.txt

.PHONY: bench-smoke
bench-smoke: build ## that the benchmarks run; their figures say little
	bin/rookery-bench engine -short -dir bin
	bin/rookery-bench http -short -dir bin -bin bin/rookery
	bin/rookery-bench http -short -dir bin -bin bin/rookery -secured -only put/32,find/32,patch/all
	bin/rookery-bench http -short -dir bin -bin bin/rookery -followers -only put/32,find/32
	bin/rookery-bench text -short -dir bin -bin bin/rookery
	bin/rookery-bench cluster -short -dir bin -bin bin/rookery
	bin/rookery-bench subscriptions -short -dir bin -bin bin/rookery
	bin/rookery-bench backups -short -dir bin -bin bin/rookery
	bin/rookery-bench etl -short -dir bin -bin bin/rookery
	bin/rookery-bench tls -short -dir bin -bin bin/rookery
	bin/rookery-bench growth -short -from 1000 -to 10000 -dir bin -bin bin/rookery

.PHONY: bench-peers
bench-peers: build peers ## rookery and its peers in turn, ROUNDS times; about half an hour a round
	bin/peers compare -dir bin -bench bin/rookery-bench -rookery bin/rookery -rounds $(ROUNDS) $(BENCHFLAGS)

.PHONY: bench-http
bench-http: build peers ## rookery over HTTP beside PostgreSQL and bare servers, with TLS, and with followers, ROUNDS times; nine minutes a round, two with SHORT=-short
	bin/peers compare -kind http -dir bin -bench bin/rookery-bench -rookery bin/rookery -rounds $(ROUNDS) $(SHORT) $(BENCHFLAGS)

.PHONY: bench-cluster
bench-cluster: build peers ## three nodes beside etcd and MongoDB, if these are on PATH, ROUNDS times; two minutes a round
	bin/peers compare -kind cluster -dir bin -bench bin/rookery-bench -rookery bin/rookery -rounds $(ROUNDS) $(SHORT) $(BENCHFLAGS)

.PHONY: bench-subscriptions
bench-subscriptions: build peers ## subscriptions beside a change stream of MongoDB, if that is on PATH, ROUNDS times; two minutes a round
	bin/peers compare -kind subscriptions -dir bin -bench bin/rookery-bench -rookery bin/rookery -rounds $(ROUNDS) $(SHORT) $(BENCHFLAGS)

.PHONY: bench-backups
bench-backups: build peers ## backups and restores beside a copy of the data file, pg_dump and pg_restore, ROUNDS times; two minutes a round
	bin/peers compare -kind backups -dir bin -bench bin/rookery-bench -rookery bin/rookery -rounds $(ROUNDS) $(SHORT) $(BENCHFLAGS)

.PHONY: bench-etl
bench-etl: build peers ## ETL to PostgreSQL beside COPY, to a second server beside a bulk insert, and its cost to clients, ROUNDS times; four minutes a round
	bin/peers compare -kind etl -dir bin -bench bin/rookery-bench -rookery bin/rookery -rounds $(ROUNDS) $(SHORT) $(BENCHFLAGS)

.PHONY: bench-regress
bench-regress: build ## this build and that of the commit BASE in turn, for five minutes; fails if a hot path is slower by more than the noise
	rm -rf bin/base && mkdir bin/base && git archive $(BASE) | tar -x -C bin/base
	go build -C bin/base -ldflags '-s -w' -o ../rookery-base ./cmd/rookery
	rm -rf bin/base
	bin/rookery-bench regress -dir bin -bin bin/rookery -base bin/rookery-base $(BENCHFLAGS)

.PHONY: bench-history
bench-history: build peers ## Rookery and its peers, compared with the last run in bench/history.tsv
	bin/peers compare -dir bin -bench bin/rookery-bench -rookery bin/rookery -rounds $(ROUNDS) -history bench/history.tsv $(BENCHFLAGS)

.PHONY: bench-studio
bench-studio: build studio/ui/node_modules/.package-lock.json test/e2e/node_modules/.package-lock.json ## how long views of the Studio take to open, medians of ROUNDS
	cd studio/ui && ROUNDS=$(ROUNDS) ROOKERY_BIN=$(BIN) node test/interactive.mjs

## --- building

.PHONY: build
build: ## bin/rookery and bin/rookery-bench
	mkdir -p bin
	go build -ldflags '$(LDFLAGS)' -o bin/ ./cmd/...

.PHONY: checked
checked: ## bin/checked/rookery: with the assertions that tests have
	mkdir -p bin/checked
	go build $(TAGS) -ldflags '$(LDFLAGS)' -o bin/checked/ ./cmd/rookery

.PHONY: peers
peers: ## bin/peers: the same workloads on other engines and servers
	mkdir -p bin
	cd bench/peers && go vet ./... && go test -short ./... && go build -o ../../bin/peers .

.PHONY: demo
demo: build ## a node with sample data, and some queries
	bin/rookery demo

.PHONY: tools
tools: ## build the pinned tools ahead of their first use
	$(LINT) version
	$(TOOL) benchstat -h >/dev/null 2>&1 || true

.PHONY: clean
clean: ## remove what was built
	rm -rf bin

## --- installing; docs/install.md

.PHONY: install
install: ## rookery into Go's bin directory, or GOBIN
	go install -ldflags '$(LDFLAGS)' ./cmd/rookery

IMAGE ?= rookery:latest
MAINTAINER ?= Rookery maintainers <maintainers@rookery.invalid>
SOURCE_DATE_EPOCH ?= $(or $(shell { echo '$(COMMIT)'; cat internal/base/release/archive.txt; } | grep -oE -m1 '^[0-9]+'),0)
# Packages are for Linux unless GOOS says otherwise; a tar file is for this system. What writes them and their man pages runs here, whatever they are for.
FOR_HOST := env -u GOOS -u GOARCH
PACKED_OS = $(or $(GOOS),linux)
tar: PACKED_OS = $(or $(GOOS),$(shell go env GOOS))
PACKED = bin/$(PACKED_OS)-$(or $(GOARCH),$(shell go env GOARCH))
HOST = bin/$(shell go env GOHOSTOS)-$(shell go env GOHOSTARCH)
PACK = $(FOR_HOST) go run -C packaging . -out '$(CURDIR)/bin/packages'

.PHONY: deb tar image
deb: ## a Debian package in bin/packages; GOARCH=arm64 for another processor
tar: ## a tar file for /usr/local in bin/packages; also with GOOS=darwin or windows
image: ## an OCI image archive for Docker and Podman in bin/packages, named IMAGE
deb tar image:
	$(FOR_HOST) go build -ldflags '$(LDFLAGS)' -o $(HOST)/ ./cmd/rookery
	GOOS=$(PACKED_OS) go build -ldflags '$(LDFLAGS)' -o $(PACKED)/ ./cmd/rookery
	$(PACK) -binary '$(CURDIR)/$(PACKED)'/rookery* -host '$(CURDIR)/$(HOST)'/rookery* -time $(SOURCE_DATE_EPOCH) -image '$(IMAGE)' -maintainer '$(MAINTAINER)' $@

.PHONY: systemd
systemd: ## the systemd unit for /usr/local/bin/rookery, its user and its settings, in bin/packages
	$(PACK) systemd

# The tests get a network of their own, so that servers can have their default addresses.
.PHONY: packages-test
packages-test: ## install, run, upgrade and remove each package in a scratch root, and ask each kind of build for its version; needs root
	tools/packages.sh
	go mod download && go -C packaging mod download && go -C packaging vet .
	ROOKERY_DEBIAN=$(CURDIR)/bin/debian go test -count=1 -vet=off -timeout 20m -exec 'unshare --net' ./test/packages

.PHONY: help
help: ## this list
	@grep -hE '^[a-z-]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 16
