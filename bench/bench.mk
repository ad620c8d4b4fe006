# Benchmarks. The Makefile includes this file; docs/benchmarks.md describes the method.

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
	bin/rookery-bench text -short -dir bin -bin bin/rookery
	bin/rookery-bench cluster -short -dir bin -bin bin/rookery
	bin/rookery-bench subscriptions -short -dir bin -bin bin/rookery
	bin/rookery-bench backups -short -dir bin -bin bin/rookery
	bin/rookery-bench etl -short -dir bin -bin bin/rookery
	bin/rookery-bench tls -short -dir bin -bin bin/rookery
	bin/rookery-bench growth -short -from 1000 -to 10000 -dir bin -bin bin/rookery

.PHONY: bench-peers
bench-peers: build peers ## rookery and its peers in turn, ROUNDS times; about half an hour a round
	$(COMPARE) $(BENCHFLAGS)

.PHONY: bench-http
bench-http: build peers ## rookery over HTTP beside PostgreSQL and bare servers, with TLS, and with followers, ROUNDS times; nine minutes a round, two with SHORT=-short
	$(COMPARE) -kind http $(SHORT) $(BENCHFLAGS)

.PHONY: bench-cluster
bench-cluster: build peers ## three nodes beside etcd and MongoDB, if these are on PATH, ROUNDS times; two minutes a round
	$(COMPARE) -kind cluster $(SHORT) $(BENCHFLAGS)

.PHONY: bench-subscriptions
bench-subscriptions: build peers ## subscriptions beside a change stream of MongoDB, if that is on PATH, ROUNDS times; two minutes a round
	$(COMPARE) -kind subscriptions $(SHORT) $(BENCHFLAGS)

.PHONY: bench-backups
bench-backups: build peers ## backups and restores beside a copy of the data file, pg_dump and pg_restore, ROUNDS times; two minutes a round
	$(COMPARE) -kind backups $(SHORT) $(BENCHFLAGS)

.PHONY: bench-etl
bench-etl: build peers ## ETL to PostgreSQL beside COPY, to a second server beside a bulk insert, and its cost to clients, ROUNDS times; four minutes a round
	$(COMPARE) -kind etl $(SHORT) $(BENCHFLAGS)

.PHONY: bench-regress
bench-regress: build ## this build and that of the commit BASE in turn, for five minutes; fails if a hot path is slower by more than the noise
	rm -rf bin/base && mkdir bin/base && git archive $(BASE) | tar -x -C bin/base
	go build -C bin/base -ldflags '-s -w' -o ../rookery-base ./cmd/rookery
	rm -rf bin/base
	bin/rookery-bench regress -dir bin -bin bin/rookery -base bin/rookery-base $(BENCHFLAGS)

.PHONY: bench-history
bench-history: build peers ## Rookery and its peers, compared with the last run in bench/history.tsv
	$(COMPARE) -history bench/history.tsv $(BENCHFLAGS)

.PHONY: bench-studio
bench-studio: build studio/ui/node_modules/.package-lock.json test/e2e/node_modules/.package-lock.json ## how long views of the Studio take to open, medians of ROUNDS
	cd studio/ui && ROUNDS=$(ROUNDS) ROOKERY_BIN=$(BIN) node test/interactive.mjs

.PHONY: peers
peers: ## bin/peers: the same workloads on other engines and servers
	mkdir -p bin
	cd bench/peers && go vet ./... && go test -short ./... && go build -o ../../bin/peers .
