# The commands of the long tests. The Makefile includes this file, and parts.go groups the targets
# into the parts of "make deep". The Makefile also defines TAGS, MEDIUM, BIN, BUILT and
# NODE_CLIENTS.
#
# A history is a sequence of operations. The targets crash, answers and sim generate random ones for
# a single process, and the target histories records those of the clients of a real cluster.
#
# PLANTED names a deliberate bug of internal/base/mutation. It is compiled into the code under test,
# to show that the test finds it.

# The sizes of the runs. The description of each target below says what its variables count.
FUZZTIME ?= 10s
SEEDS ?= 2000
FIRST ?= 1
CRASH_IMAGES ?= 100000
SAME_ANSWER_RUNS ?= 200
QUESTIONS ?= 200000
CHECKS ?= 1000
KILL_LOOPS ?= 20
HISTORY_ROUNDS ?= 4
MINUTES ?= 30
# The memory limit of "make small", and an optional command that enforces it, such as
# "systemd-run --user --scope -p MemoryMax=256M".
SMALL_MIB ?= 256
SMALL_RUN ?=
# The packages that "make test32" tests with 32-bit machine words.
WORDS32 ?= ./internal/base/... ./internal/storage/... ./internal/documents/... ./internal/database ./test/model ./test/salvage/...
# The architectures and the packages that "make arm" tests.
ARM ?= arm64 arm
ARM_PACKAGES ?= ./internal/storage/... ./internal/query/index/vector/kernel
# The systems for which "make cross" builds, as GOOS/GOARCH.
CROSS ?= linux/arm64 linux/386 linux/arm darwin/arm64 windows/amd64
# The commits from which "make upgrade" upgrades: the first commit that replicates databases, one
# commit for each of the cluster versions 2 to 5, and the latest release, which comes last.
OLD ?= 9d545a88 207e5875 e486281f 83ada59b bdcf38bf 433f6a8d9
# A number that differs from commit to commit. It selects the share of the work that a brief variant
# does.
ROTATION ?= $(shell git log -1 --no-show-signature --format=%ct 2>/dev/null || echo 0)

LONG_TEST := go test -count=1 -vet=off $(TAGS)
PLANTED_FLAGS = $(if $(PLANTED),-tags 'invariants planted' -ldflags '-X github.com/rookerydb/rookery/internal/base/mutation.active=$(PLANTED)',$(TAGS))
UNIT_PACKAGES = $$(go list ./... | grep -vE '/test/(e2e|released)')
# QUIET removes the progress lines from the output of "go test -v".
QUIET := grep -vE '^=== (RUN|PAUSE|CONT)'

.PHONY: lint-deep
lint-deep: ## the slow linter rules
	$(LINT) run --config tools/lint/deep.yml
	tools/inlining.sh

.PHONY: unit
unit: ## all unit tests at full size
	go test $(TAGS) -timeout 20m $(UNIT_PACKAGES)

# Packages that use testing/synctest run on one processor, for the reason given at test-race.
SYNCTEST_PACKAGES = $$(go list -f '{{.ImportPath}} {{.Imports}} {{.TestImports}} {{.XTestImports}}' $(UNIT_PACKAGES) | grep -w testing/synctest | cut -d ' ' -f 1)
RACE_TEST = $(RACE_ENV) $(MEDIUM) go test $(RACE_FLAGS) -short -vet=off -timeout 40m

.PHONY: race
race: ## the short and medium tests of all packages with the race detector
	status=0; \
	$(RACE_TEST) -cpu 1 $(SYNCTEST_PACKAGES) || status=$$?; \
	$(RACE_TEST) $$(printf '%s\n' $(UNIT_PACKAGES) | grep -vxF "$(SYNCTEST_PACKAGES)") || status=$$?; \
	exit $$status

.PHONY: variants
variants: ## storage and the layers above it without memory mappings, and encrypted storage
	$(MEDIUM) go test -short -tags "invariants nomapping" ./internal/storage/... ./internal/documents/docstore ./internal/database ./internal/query ./test/model
	$(MEDIUM) go test -short -tags "invariants encrypted" ./internal/storage ./internal/storage/journal ./internal/storage/table

.PHONY: crash
crash: ## CRASH_IMAGES power cuts, and SAME_ANSWER_RUNS histories under many options
	ROOKERY_CRASH_IMAGES=$(CRASH_IMAGES) ROOKERY_SAME_ANSWER_RUNS=$(SAME_ANSWER_RUNS) \
		$(LONG_TEST) -timeout 30m -run 'Crash|PowerCut|SameAnswer' -v ./internal/storage/... ./internal/database/... ./test/model | $(QUIET)

# "check PACKAGE TEST DIVISOR" runs a test with QUESTIONS / DIVISOR random histories. A history has
# many queries, and with these divisors the three tests together run roughly QUESTIONS queries. The
# first test runs in the background, in parallel with the other two.
.PHONY: answers
answers: ## compare the results of QUESTIONS queries with those of a scan; SEED replays one history
	check() { $(LONG_TEST) -timeout 30m -run "$$2" -v ./internal/$$1 -rapid.checks=$$(( $(QUESTIONS) / $$3 + 1 )) $(if $(SEED),-rapid.seed=$(SEED)) | $(QUIET); }; \
	check query SameAnswer 80 & first=$$!; \
	check server/api/queryapi SameAnswer_WholeDatabases 400; check server/api/queryapi SameAnswer_Shops 200; \
	check tasks/executor SameAnswer 1000; wait $$first

# A model test compares the code with a simple model, on histories that the library rapid generates.
# This target is unrelated to "make simulation".
.PHONY: sim
sim: ## model tests with CHECKS histories each; SEED replays one
	$(LONG_TEST) -timeout 60m $(call packages-with,"pgregory.net/rapid") -rapid.checks=$(CHECKS) $(if $(SEED),-rapid.seed=$(SEED))

.PHONY: scorecard
scorecard: ## plant each known fault of storage and documents, and report which test finds it; FAULTS selects some
	FAULTS="$(FAULTS)" tools/scorecard.sh

.PHONY: fuzz
fuzz: ## run each fuzz target for FUZZTIME
	FUZZTIME=$(FUZZTIME) tools/fuzz.sh

.PHONY: fuzz-brief
fuzz-brief: ## run fuzz targets for two minutes in all; ROTATION selects the first one
	FUZZTIME=2s FUZZSECONDS=120 FUZZFIRST=$(ROTATION) tools/fuzz.sh

# The packages of the login, and of the decoders that read from the network.
WIRE ?= client client/internal/login \
	$(addprefix internal/base/,changevector jsondoc trace) \
	internal/cluster $(addprefix internal/cluster/,gossip raft state transport values) \
	internal/documents/bundle \
	$(addprefix internal/server/,api api/docapi api/web bulkinsert monitor/export/snmp setup tcpapi $(addprefix security/,delegation join login tlsport)) \
	$(addprefix internal/tasks/,replication replication/dial webhook)

.PHONY: fuzz-wire
fuzz-wire: ## fuzz the login and the wire decoders for MINUTES in all
	FUZZMINUTES=$(MINUTES) tools/fuzz.sh $(WIRE)

.PHONY: small
small: ## the storage suite, and a node under load, within SMALL_MIB of memory
	for tests in TestSmall TestServer_WorksWithin; do \
		ROOKERY_SMALL_MIB=$(SMALL_MIB) ROOKERY_SMALL_RUN='$(SMALL_RUN)' go test -count=1 -timeout 10m -v -run $$tests ./test/e2e | $(QUIET); \
	done

.PHONY: limits
limits: build ## large and concurrent requests to every route, in a cgroup of LIMITS_MIB below CGROUP; RUN selects cases; BASE_BINARY compares refusals with a release
	for mib in $(or $(LIMITS_MIB),512 2048); do \
		$(LONG_TEST) -timeout 3h -v -run '$(RUN)' ./test/limits -binary $(CURDIR)/bin/rookery -base '$(BASE_BINARY)' -memory $$mib -cgroup '$(CGROUP)' | $(QUIET); \
	done

.PHONY: bin/small/rookery
bin/small/rookery:
	go build -tags faults -o $@ ./cmd/rookery

.PHONY: small-cluster
small-cluster: bin/small/rookery ## twelve small nodes as one cluster, and three against their latency limits; RECORD=COMMIT saves the latencies
	go test -count=1 -vet=off -tags 'invariants operations' -timeout 30m -v ./test/small \
		-binary $(CURDIR)/$< -out $(CURDIR)/bin/small -record '$(RECORD)' $(BENCHFLAGS) | $(QUIET)

.PHONY: small-clients
small-clients: bin/small/rookery $(NODE_CLIENTS) ## the newest official client, with a server whose disk writes 5 MB/s and takes 20 ms for a sync
	cd test/e2e && ROOKERY_TEST_FAULTS=$(CURDIR)/test/nodes/small_disk.json ROOKERY_CLIENTS=newest ROOKERY_BIN=$(CURDIR)/$< npm run test:together

# The emulator is called by name, so it does not have to be registered with the kernel.
.PHONY: arm
arm: $(BUILT) ## the storage suite and a server for arm64 and 32-bit arm, under qemu-user
	for arch in $(ARM); do \
		export ROOKERY_EMULATOR=qemu-$${arch/arm64/aarch64} ROOKERY_EMULATED_BIN=$(CURDIR)/bin/$$arch/rookery; \
		command -v $$ROOKERY_EMULATOR >/dev/null || { echo "$$ROOKERY_EMULATOR is missing: install qemu-user"; exit 1; }; \
		GOARCH=$$arch $(LONG_TEST) -exec $$ROOKERY_EMULATOR -short -timeout 20m $(ARM_PACKAGES); \
		GOARCH=$$arch go build $(TAGS) -o $$ROOKERY_EMULATED_BIN ./cmd/rookery; \
		ROOKERY_BIN=$(BIN) $(LONG_TEST) -run UnderEmulator ./test/e2e; \
	done

# The test of the small package fault only probes whether this machine can run 32-bit programs.
.PHONY: test32
test32: ## the unit tests of the lower layers as 32-bit programs
	if GOARCH=386 go test ./internal/base/fault >/dev/null 2>&1; then \
		GOARCH=386 $(MEDIUM) go test -short -timeout 5m $(TAGS) $(WORDS32); \
	else \
		echo "this machine cannot run 32-bit programs: the tests are only compiled"; \
		GOARCH=386 go vet $(TAGS) $(WORDS32); \
	fi

.PHONY: cross
cross: ## build for the other systems
	for target in $(CROSS); do \
		echo "build for $$target"; \
		GOOS=$${target%/*} GOARCH=$${target#*/} go build ./...; \
	done

.PHONY: cross-brief
cross-brief: ## build the programs for one of the other systems, which ROTATION selects
	targets=($(CROSS)); target=$${targets[$(ROTATION) % $(words $(CROSS))]}; \
	echo "build for $$target"; \
	GOOS=$${target%/*} GOARCH=$${target#*/} go build $(NO_INLINING) ./cmd/...

# The Node.js tests record their requests and responses in bin/traffic, and TestTraffic checks those
# records against the OpenAPI document.
.PHONY: e2e
e2e: $(BUILT) $(NODE_CLIENTS) ## the real binary with both official clients
	rm -rf bin/traffic
	cd test/e2e && ROOKERY_TRAFFIC=$(CURDIR)/bin/traffic ROOKERY_BIN=$(BIN) npm test
	ROOKERY_TRAFFIC=$(CURDIR)/bin/traffic $(LONG_TEST) -run TestTraffic -v ./internal/server/api
	ROOKERY_BIN=$(BIN) ROOKERY_KILL_LOOPS=$(KILL_LOOPS) $(LONG_TEST) -timeout 20m ./test/e2e

.PHONY: clients
clients: $(BUILT) $(NODE_CLIENTS) ## the newest official client, the guides, and a server that is killed KILL_LOOPS times
	cd test/e2e && ROOKERY_CLIENTS=newest ROOKERY_BIN=$(BIN) npm run test:together
	ROOKERY_BIN=$(BIN) ROOKERY_KILL_LOOPS=$(KILL_LOOPS) $(LONG_TEST) -short -timeout 10m ./test/e2e

.PHONY: released-data
released-data: $(BUILT) ## check that the data of earlier releases opens intact
	ROOKERY_BIN=$(BIN) $(LONG_TEST) -run Data ./test/released

.PHONY: released
released: $(BUILT) $(NODE_CLIENTS) ## check that data, programs, commands and settings of earlier releases still work
	ROOKERY_BIN=$(BIN) $(LONG_TEST) -timeout 15m ./test/released

# The build tag examples adds tests that link a server, and would make "make fast" too slow.
.PHONY: examples
examples: $(BUILT) $(NODE_CLIENTS) examples/typescript/node_modules/.package-lock.json ## the sample applications, including the blog on three nodes while one is killed
	ROOKERY_BIN=$(BIN) go test -count=1 -vet=off -tags 'invariants examples' -timeout 10m ./examples/...
	cd examples/typescript && ROOKERY_BIN=$(BIN) npm test

.PHONY: backups
backups: $(BUILT) ## back up and restore random databases, with power cuts and failing targets
	ROOKERY_BIN=$(BIN) $(LONG_TEST) -timeout 20m ./internal/tasks/backup/... ./test/backup

.PHONY: oracles
oracles: ## compare C# expressions with .NET, full-text functions with Lucene 3 and reports with PostgreSQL, for the seed FIRST
	tools/oracles.sh
	$(LONG_TEST) -v ./test/oracles -sdk $(CURDIR)/bin/oracles -postgres "$$(ls -d /usr/lib/postgresql/*/bin | tail -n 1)" -seed $(FIRST) $(UPDATE) | $(QUIET)

.PHONY: targets
targets: $(BUILT) ## back up to MinIO, Azurite and OpenSSH, with object lock, minimal permissions and cut connections
	tools/targets.sh
	ROOKERY_TARGETS=$(CURDIR)/bin/targets ROOKERY_BIN=$(BIN) $(LONG_TEST) -timeout 10m -parallel 4 ./test/targets

# The build tag kfake adds the Kafka tests, which run their broker inside the test process.
.PHONY: etl
etl: $(BUILT) ## ETL to real servers, with repeated batches, refused documents, outages and a killed owner
	tools/etl.sh
	ROOKERY_ETL=$(CURDIR)/bin/etl ROOKERY_BIN=$(BIN) go test -count=1 -vet=off -tags 'invariants kfake' -timeout 15m -parallel 4 ./test/etl

.PHONY: external
external: $(BUILT) ## replication between real clusters: both ways, hubs, failover, an SSH tunnel, and as root a firewall
	ROOKERY_BIN=$(BIN) $(LONG_TEST) -timeout 10m -parallel 4 ./test/replication

.PHONY: nettools
nettools: build ## rookery-net: 10,000 connections, delegated identities, broken TLS, and replication through its tunnel
	ROOKERY_NET_BIN=$(CURDIR)/bin/rookery-net go test -count=1 -vet=off -tags 'invariants nettools' -v ./test/nettools | $(QUIET)
	ROOKERY_NET_BIN=$(CURDIR)/bin/rookery-net ROOKERY_BIN=$(BIN) $(LONG_TEST) -run TestReverseTunnel ./test/replication

.PHONY: operations
operations: $(BUILT) ## monitoring and deployment with Prometheus, Zabbix, SNMP, OpenTelemetry, Helm and Compose; as root on Debian
	tools/operations.sh
	go test -C test/operations/grafana -count=1 -vet=off .
	PATH="$(CURDIR)/bin/operations:$$PATH" ROOKERY_BIN=$(BIN) go test -count=1 -vet=off -tags 'invariants operations' -timeout 15m -parallel 4 ./test/operations

.PHONY: acme
acme: $(BUILT) $(STUDIO_MODULES) $(NODE_CLIENTS) ## order and renew certificates from Pebble, a test authority
	tools/browser.sh
	go build -C tools/pebble -o $(CURDIR)/bin/acme/ tool
	ROOKERY_PEBBLE=$(CURDIR)/bin/acme ROOKERY_BIN=$(BIN) $(LONG_TEST) -timeout 10m -run Pebble ./internal/server/security/acme ./internal/server/security ./internal/server/node ./test/e2e

.PHONY: histories
histories: $(NODE_CLIENTS) ## check client histories of three nodes over HISTORY_ROUNDS of faults; CONSISTENCY selects one mode, SEED repeats the faults, PLANTED names a bug to find
	go build $(PLANTED_FLAGS) -o bin/histories/ ./cmd/rookery
	$(LONG_TEST) -timeout $$((10 + 4 * $(HISTORY_ROUNDS)))m -v -run TestHistories/$(CONSISTENCY) ./test/histories \
		-binary $(CURDIR)/bin/histories/rookery -out $(CURDIR)/bin/histories -rounds $(HISTORY_ROUNDS) $(if $(SEED),-seed $(SEED))
	$(LONG_TEST) -run 'TestMatrix_(Several|Strict)Nodes' ./test/isolation

.PHONY: upgrade
upgrade: ## upgrade three nodes under load from each commit in OLD, and roll back; prints the longest pauses
	go build $(TAGS) -o bin/upgrade/ ./cmd/rookery
	$(LONG_TEST) -timeout 20m -v ./test/upgrade -binary $(CURDIR)/bin/upgrade/rookery -old '$(OLD)' -out $(CURDIR)/bin/upgrade

.PHONY: upgrade-brief
upgrade-brief: ## upgrade three nodes under load from the latest release only, and roll back
	$(MAKE) upgrade OLD=$(lastword $(OLD))

.PHONY: chaos
chaos: checked ## kill, pause and partition three nodes under load for MINUTES, then check the data; SEED repeats the faults
	$(LONG_TEST) -timeout 0 -v -run TestChaos ./test/chaos \
		-binary $(CURDIR)/bin/checked/rookery -out $(CURDIR)/bin/chaos -minutes $(MINUTES) $(if $(SEED),-seed $(SEED))

# ISOLATED runs a program in a new network namespace, as test/netns requires.
ISOLATED = unshare --net $(if $(filter 0,$(shell id -u)),,--map-root-user)
ISOLATED_TEST = go test -count=1 -vet=off -tags 'invariants operations' -exec '$(ISOLATED)' -v ./test/chaos

.PHONY: bin/lab
bin/lab:
	go build $(TAGS) -o $@ ./test/lab

.PHONY: lab
lab: $(BUILT) bin/lab ## start three nodes in network namespaces, and read commands that break links and kill nodes
	$(ISOLATED) bin/lab -binary $(BIN)

.PHONY: links
links: $(BUILT) bin/lab ## check the lab's faults in packet captures, and measure replication with DELAY in each direction
	$(ISOLATED_TEST) -run TestLinks -binary $(BIN) -lab $(CURDIR)/bin/lab $(if $(DELAY),-delay $(DELAY))

.PHONY: soak
soak: ## run a mixed load under faults for MINUTES, and fail on a lost write or a leak; takes RATE, FAULT, SEED and PLANTED
	go build -tags 'invariants faults' -o bin/soak/ ./cmd/rookery
	$(ISOLATED_TEST) -timeout 0 -run TestSoak -binary $(CURDIR)/bin/soak/rookery -out $(CURDIR)/bin/soak -minutes $(MINUTES) \
		-fault '$(FAULT)' -planted '$(PLANTED)' $(if $(RATE),-rate $(RATE)) $(if $(SEED),-seed $(SEED))

# The build tag faults adds the hooks for a slow disk, a wrong clock and a leak.
FAULTS_TEST := go test -count=1 -vet=off -tags 'invariants operations' -v ./test/faults

.PHONY: faults
faults: ## plant 26 faults in real processes, and check alerts and the doctor; FAULT names one, HOLDS=default shortens no wait
	go build -tags 'invariants faults' -o bin/faults/ ./cmd/rookery
	$(FAULTS_TEST) -timeout 70m -parallel 10 $(if $(FAULT),-run TestFaults,-skip TestHealthy) \
		-binary $(CURDIR)/bin/faults/rookery -out $(CURDIR)/bin/faults -holds $(or $(HOLDS),short) -fault '$(FAULT)' | $(QUIET)

.PHONY: healthy
healthy: $(BUILT) ## load three nodes for MINUTES at half of their peak rate, or at RATE requests a second; fails on any warning
	$(FAULTS_TEST) -timeout 0 -run TestHealthy -binary $(BIN) -out $(CURDIR)/bin/healthy -minutes $(MINUTES) -rate $(or $(RATE),0)

.PHONY: subscription-kills
subscription-kills: $(BUILT) ## kill the owner of a subscription KILLS times; prints gaps, and missed and repeated documents
	$(LONG_TEST) -timeout 20m -v -run TestSubscriptionKills ./test/chaos -binary $(BIN) -kills $(or $(KILLS),30)

.PHONY: failover-times
failover-times: ## measure failover after a stalled disk and after a host disappears
	$(LONG_TEST) -v -run TestFailoverTimes ./test/chaos -times 5

# The test binary of the simulation. It is built with an overlay of the Go runtime, which the
# command repeatable writes, so that a seed always produces the same run. Setting BRIEF turns
# inlining off, which makes the build faster and the binary slower. That pays off for a short run.
.PHONY: bin/simulation.test
bin/simulation.test:
	go run ./test/simulation/repeatable bin/repeatable
	go test -vet=off $(if $(BRIEF),$(NO_INLINING)) -overlay=bin/repeatable/overlay.json $(if $(PLANTED),-tags planted) -c -o $@ ./test/simulation

.PHONY: simulation
simulation: bin/simulation.test ## simulate whole clusters with faults in virtual time: SEEDS seeds from FIRST; PLANTED names a bug to find; STRICT=yes uses strict databases in all seeds
	ROOKERY_PLANTED=$(PLANTED) $< -test.v -test.timeout 1h $(if $(PLANTED),-test.failfast) -test.run 'TestSimulation|TestRepeats' -seeds $(SEEDS) -first $(FIRST) $(if $(STRICT),-strict)

.PHONY: damage
damage: bin/simulation.test ## simulate clusters in which one replica is damaged: SEEDS seeds from FIRST
	$< -test.v -test.timeout 1h -test.run 'TestDamage$$' -damage-seeds $(SEEDS) -first $(FIRST)

.PHONY: metamorphic
metamorphic: ## compare the data that one history gives in each configuration: SEEDS seeds from FIRST; PLANTED names a bug to find
	GOGC=off GOMEMLIMIT=768MiB go test -count=1 -vet=off $(PLANTED_FLAGS) -timeout 2h ./test/metamorphic -seeds $(SEEDS) -first $(FIRST)

.PHONY: subscription-failovers
subscription-failovers: bin/simulation.test ## simulate FAILOVERS losses of a subscription's owner; prints the gaps
	$< -test.v -test.timeout 1h -test.run 'TestFailovers$$' -failovers $(or $(FAILOVERS),2000) -first $(FIRST)

.PHONY: etl-failovers
etl-failovers: bin/simulation.test ## simulate ten losses of an ETL task's owner for each of ETL_SEEDS seeds
	$< -test.timeout 1h -test.run 'TestETLFailovers$$' -etl-seeds $(or $(ETL_SEEDS),50) -first $(FIRST)
