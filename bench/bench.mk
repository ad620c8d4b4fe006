# Benchmarks. The Makefile includes this file; CONTRIBUTING.md lists the targets.
#
# The "peers" are the other storage engines and servers that Rookery is compared with, such as
# bbolt, Pebble and PostgreSQL. A "bare server" is a net/http server without a database, and
# "followers" are two more nodes that replicate the database under test.

# These variables can be set on the command line:
#
#   PKG, BENCH   the packages and the name pattern of the Go benchmarks that "make bench" runs
#   BASE         the commit that "make bench" and "make bench-regress" compare with
#   ROUNDS       the number of runs in the comparisons with peers, and in "make bench-studio"
#   PEERS        for "make bench-report": the folder with bin/initdb and bin/mongod, if not on PATH
#   SHORT        -short for a quick run whose figures mean little
#   BENCHFLAGS   more flags for the benchmark program, such as '-only put/32,get/32'
PKG ?= ./...
BASE ?= main
BENCH ?= .
ROUNDS ?= 3
COMPARE = bin/peers compare -dir bin -bench bin/rookery-bench -rookery bin/rookery -rounds $(ROUNDS)

.PHONY: bench
bench: ## compare ten runs of BENCH in PKG with those of BASE
	rm -rf bin/base && git worktree prune && git worktree add --detach bin/base $(BASE)
	(cd bin/base && go test -run '^$$' -bench '$(BENCH)' -count 10 $(PKG)) | tee bin/bench.base.txt
	git worktree remove --force bin/base
	go test -run '^$$' -bench '$(BENCH)' -count 10 $(PKG) | tee bin/bench.new.txt
	$(TOOL) benchstat bin/bench.base.txt bin/bench.new.txt

.PHONY: bench-smoke
bench-smoke: build ## check that the benchmarks run; the results mean little
	bin/rookery-bench engine -short -dir bin
	bin/rookery-bench http -short -dir bin -bin bin/rookery
	bin/rookery-bench http -short -dir bin -bin bin/rookery -secured -only put/32,find/32,patch/all
	bin/rookery-bench http -short -dir bin -bin bin/rookery -followers -only put/32,find/32
	bin/rookery-bench application -short -dir bin -bin bin/rookery
	bin/rookery-bench application -short -dir bin -bin bin/rookery -auto -skip-statistics -only idle,databases,indexes
	bin/rookery-bench text -short -dir bin -bin bin/rookery
	bin/rookery-bench cluster -short -dir bin -bin bin/rookery
	bin/rookery-bench subscriptions -short -dir bin -bin bin/rookery
	bin/rookery-bench backups -short -dir bin -bin bin/rookery
	bin/rookery-bench etl -short -dir bin -bin bin/rookery
	bin/rookery-bench tls -short -dir bin -bin bin/rookery
	bin/rookery-bench echo -short -bin bin/rookery-net
	bin/rookery-bench growth -short -from 1000 -to 10000 -dir bin -bin bin/rookery

.PHONY: bench-report
bench-report: build peers ## measure beside PostgreSQL and MongoDB in PEERS, and rewrite the published figures; about ten minutes
	$(if $(PEERS),PATH='$(abspath $(PEERS))/bin':"$$PATH") bin/peers report -dir bin -bench bin/rookery-bench -rookery bin/rookery -rounds $(ROUNDS) $(SHORT)

.PHONY: bench-peers
bench-peers: build peers ## compare Rookery with its peers, ROUNDS times; about half an hour per round
	$(COMPARE) $(BENCHFLAGS)

.PHONY: bench-http
bench-http: build peers ## compare Rookery over HTTP with PostgreSQL and bare servers, also with TLS and followers, ROUNDS times; nine minutes per round, two with SHORT=-short
	$(COMPARE) -kind http $(SHORT) $(BENCHFLAGS)

.PHONY: bench-application
bench-application: build peers ## compare sorted pages, updates and large documents with PostgreSQL and MongoDB, ROUNDS times; see CONTRIBUTING.md
	$(COMPARE) -kind application $(SHORT) $(BENCHFLAGS)

.PHONY: bench-pages
bench-pages: build peers ## compare 200 generated pages and a CSV export with PostgreSQL and MongoDB in PEERS; fifteen minutes
	$(if $(PEERS),PATH='$(abspath $(PEERS))/bin':"$$PATH") bin/peers rates -dir bin -only pages,csv -rounds 1 -time 250ms $(BENCHFLAGS)

.PHONY: bench-transactions
bench-transactions: build peers ## compare contended transactions with PostgreSQL in PEERS; two minutes
	$(if $(PEERS),PATH='$(abspath $(PEERS))/bin':"$$PATH") bin/peers rates -dir bin -only transactions -subjects rookery,postgres -rounds $(ROUNDS) $(BENCHFLAGS)

.PHONY: bench-storage
bench-storage: build peers ## compare size on disk, delete by query and time series with PostgreSQL and MongoDB in PEERS; five minutes
	$(if $(PEERS),PATH='$(abspath $(PEERS))/bin':"$$PATH") bin/peers rates -dir bin -only storage,series -rounds $(ROUNDS) $(BENCHFLAGS)

.PHONY: bench-node-client
bench-node-client: build $(NODE_CLIENTS) ## measure loads and saves with the official Node.js clients; one minute
	cd test/e2e && node --test --test-reporter=spec --test-force-exit client_bench.mjs

.PHONY: bench-scripts
bench-scripts: ## compare a JavaScript filter and map-reduce builds with PostgreSQL and MongoDB in PEERS; two minutes
	$(MAKE) bench-first-answers BENCHFLAGS='-orders 300000 -subjects rookery,postgres,mongodb -only script-filter,script-build,csharp-build'

.PHONY: bench-first-answers
bench-first-answers: build peers ## compare the first answers of reports with PostgreSQL, MongoDB and DuckDB in PEERS; three minutes
	$(if $(PEERS),PATH='$(abspath $(PEERS))/bin':"$$PATH") bin/peers reports -dir bin -rounds $(ROUNDS) $(BENCHFLAGS)

.PHONY: bench-vectors
bench-vectors: build peers ## compare vector search with pgvector, whose programs are in the folder PGVECTOR
	bin/peers vectors -dir bin -pgvector '$(PGVECTOR)' -rounds $(ROUNDS) $(SHORT) $(BENCHFLAGS)

.PHONY: overload
overload: build ## offer a node five times its peak load; four minutes; fails unless it refuses quickly, keeps its throughput and recovers
	@# The client gets a processor of its own, so that sending the excess does not slow the node.
	taskset -c 1 bin/rookery-bench overload -dir bin -bin bin/rookery -rounds 1 -cpus 0 $(SHORT) $(BENCHFLAGS)

.PHONY: bench-cluster
bench-cluster: build peers ## compare three nodes with etcd and MongoDB, if they are on PATH, ROUNDS times; two minutes per round
	$(COMPARE) -kind cluster $(SHORT) $(BENCHFLAGS)

.PHONY: bench-subscriptions
bench-subscriptions: build peers ## compare subscriptions with a MongoDB change stream, if MongoDB is on PATH, ROUNDS times; two minutes per round
	$(COMPARE) -kind subscriptions $(SHORT) $(BENCHFLAGS)

.PHONY: bench-backups
bench-backups: build peers ## compare backups and restores with a copy of the data file, pg_dump and pg_restore, ROUNDS times; two minutes per round
	$(COMPARE) -kind backups $(SHORT) $(BENCHFLAGS)

.PHONY: bench-etl
bench-etl: build peers ## compare ETL with PostgreSQL COPY and with a bulk insert, and measure its cost to clients, ROUNDS times; four minutes per round
	$(COMPARE) -kind etl $(SHORT) $(BENCHFLAGS)

.PHONY: bin/rookery-base
bin/rookery-base:
	rm -rf bin/base && mkdir -p bin/base && git archive $(BASE) | tar -x -C bin/base
	go build -C bin/base -ldflags '-s -w' -o ../rookery-base ./cmd/rookery
	rm -rf bin/base

.PHONY: bench-regress
bench-regress: build bin/rookery-base ## compare this build with the commit BASE for five minutes; fails if a hot path is slower by more than the noise
	bin/rookery-bench regress -dir bin -bin bin/rookery -base bin/rookery-base $(BENCHFLAGS)

.PHONY: bench-history
bench-history: build peers ## compare Rookery and its peers with the last run in bench/history.tsv
	$(COMPARE) -history bench/history.tsv $(BENCHFLAGS)

.PHONY: bench-studio
bench-studio: build studio/ui/node_modules/.package-lock.json test/e2e/node_modules/.package-lock.json ## measure the time to open each view of the Studio; medians of ROUNDS runs
	cd studio/ui && ROUNDS=$(ROUNDS) ROOKERY_BIN=$(BIN) node test/interactive.mjs

.PHONY: peers
peers: ## build bin/peers, which runs the same workloads on other engines and servers
	mkdir -p bin
	cd bench/peers && go vet ./... && go test -short ./... && go build -o ../../bin/peers .
