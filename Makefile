# make          run before every commit: format, linters and the short tests
# make test     the short tests of the server and the client, and the real binary; installs what they need
# make demo     start a server with sample data on 127.0.0.1:8080
# make help     list all targets

SHELL := /bin/bash
.SHELLFLAGS := -eu -o pipefail -c
.DELETE_ON_ERROR:
.DEFAULT_GOAL := commit

# The binary, the tests and the linters use the same flags, so that they share the build cache.
# VCS stamping fails in a checkout that another user owns, so COMMIT below replaces it. Omitting
# DWARF, and letting the compiler and linker collect garbage only above 1 GiB, saves a third of the
# build time.
NO_DWARF := -dwarf=false
export GOFLAGS := $(GOFLAGS) -buildvcs=false -trimpath -gcflags=all=$(NO_DWARF) '-toolexec=env GOGC=off GOMEMLIMIT=1GiB'
export CGO_ENABLED := 0

# COMMIT has the format that internal/base/release parses; a source archive carries its own.
# VERSION overrides the version name of the build.
comma := ,
COMMIT := $(if $(wildcard .git),$(shell git log -1 --no-show-signature --format='%ct,%H,' 2>/dev/null)$(shell git describe --tags --match 'v[0-9]*' 2>/dev/null)$(if $(shell git status --porcelain 2>/dev/null),$(comma)dirty))
VERSION ?=
LDFLAGS := -s -w -X github.com/rookerydb/rookery/internal/base/release.stamped=$(COMMIT) -X main.version=$(VERSION)
TAGS := -tags invariants
TOOL := go tool -modfile=tools/go.mod
LINT := tools/lint.sh

# The number of packages tested at once: one more than the processors, because some tests wait.
AT_ONCE ?= $(shell echo $$(( $$(nproc 2>/dev/null || getconf _NPROCESSORS_ONLN) + 1 )))
# In-memory disks produce much garbage. Collecting it less often saves a fifth of the time.
SHORT_TEST = GOGC=400 go test -short -vet=off $(TAGS) -p $(AT_ONCE)
# This setting adds the medium tests to a -short run; see internal/base/tiertest.
MEDIUM := ROOKERY_MEDIUM_TESTS=1

# The binary that tests start, and the target that builds it.
BIN ?= $(CURDIR)/bin/rookery
BUILT ?= build
USE_CHECKED := BUILT=checked BIN=$(CURDIR)/bin/checked/rookery
NODE_CLIENTS := test/e2e/node_modules/.package-lock.json
STUDIO_MODULES := studio/ui/node_modules/.package-lock.json

# Compiling without inlining takes a third less time, which pays off for a separate build that runs
# briefly. The runtime and its timers keep inlining.
NO_INLINING := -gcflags='all=-l $(NO_DWARF)' $(foreach code,runtime internal/... sync/... time,-gcflags='$(code)=$(NO_DWARF)')
# These packages compute a lot and start no goroutines, so the race detector would only slow them down.
UNINSTRUMENTED := modernc.org/... github.com/klauspost/... github.com/rookerydb/rookery/internal/storage/compression/zdict
# Without -race, the compiler calls size-specialized allocators, which do not tell the detector that
# memory is reused. It would then report races between a new object and the former one at its address.
RACE_ENV := CGO_ENABLED=1 GOEXPERIMENT=nosizespecializedmalloc
RACE_FLAGS := -race $(TAGS) $(NO_INLINING) $(foreach code,$(UNINSTRUMENTED),-gcflags='$(code)=-race=false -l $(NO_DWARF)')
# The packages with the most concurrency. "make race" tests all packages.
RACE ?= $(addprefix ./internal/,database query/index cluster cluster/transport documents/changes server/operation tasks/job tasks/replication tasks/subscription) ./examples/trie

# $(call packages-with,TEXT) lists the packages that have a test file containing TEXT.
packages-with = $$(grep -rl --include='*_test.go' '$(1)' internal cmd bench/report test/model test/salvage | xargs -n1 dirname | sort -u | sed 's|^|./|')

## --- checks and tests

.PHONY: commit
commit: fmt-check lint short ## run before every commit: format, linters and the short tests

# Each package in test/ and examples/ links a whole server, so "make fast" tests those.
.PHONY: short
short: ## the short unit tests
	$(SHORT_TEST) $$(go list ./... | grep -vE '/(test|examples)/')

# Model tests use a fixed seed here, so that only a change can make them fail. "make" and "make sim"
# try new seeds.
test test-more: export RAPID_SEED := $(or $(RAPID_SEED),20261223)

# Each of the two stages pairs work that computes with work that mostly waits.
.PHONY: test
test: ## the tests for every change, within eight minutes from empty caches; installs what they need
	$(MAKE) -j2 --output-sync=line checked $(NODE_CLIENTS)
	$(MAKE) -j2 --output-sync=line test-core clients KILL_LOOPS=5 $(USE_CHECKED)

# The omitted packages take longer to compile and link than their short tests take to run.
.PHONY: test-core
test-core:
	$(SHORT_TEST) $$(go list ./... | grep -vE '/(test|examples|bench|cmd|tasks/etl)/')

# Go's test cache lets "fast" skip the packages that passed in "make test" and have no medium tests.
.PHONY: test-more
test-more: ## what CI runs after "make test": make fast, linters, the Studio in a browser, data of earlier releases
	$(MAKE) fast
	$(LINT) version
	$(MAKE) -j2 --output-sync=line lint test-studio-and-data fmt-check

.PHONY: test-studio-and-data
test-studio-and-data:
	$(MAKE) studio-check
	$(MAKE) studio-test VIEWS=:main $(USE_CHECKED)
	$(MAKE) released-data $(USE_CHECKED)

.PHONY: fast
fast: ## the short and medium tests of all packages
	$(MEDIUM) $(SHORT_TEST) ./...

# In Go 1.26, all timers of a synctest bubble share one context of the race detector, which can
# crash if two threads use it at once. -cpu 1 prevents that. The detector compares the order of
# events, so it needs no parallelism to find races.
.PHONY: test-race
test-race: ## the short tests of the most concurrent packages with the race detector, if there is a C compiler
	if command -v $$(go env CC) >/dev/null; then \
		$(RACE_ENV) go test $(RACE_FLAGS) -cpu 1 -short -vet=off -p $(AT_ONCE) -timeout 15m $(RACE); \
	else \
		echo "skipping the race detector: it needs a C compiler, and there is no $$(go env CC)"; \
	fi

.PHONY: deep
deep: ## the long tests: all, those in PARTS, or with WITHIN=10m as many as fit, changed ones first
	go run ./test/deep $(if $(WITHIN),-within $(WITHIN)) $(PARTS)

.PHONY: deep-list
deep-list: ## list the parts of "make deep", and show which have recently changed sources
	go run ./test/deep -list

.PHONY: release-check
release-check: ## check that everything is committed, and run every test
	test -z "$$(git status --porcelain)" || { echo "commit your changes first"; exit 1; }
	$(MAKE) test
	$(MAKE) test-more
	go run ./test/deep

.PHONY: ci
ci: ## run what CI runs
	.ci/run

.PHONY: check
check: fmt-check lint layers ## format, linters (including go vet) and layers

.PHONY: fmt
fmt: ## format every Go file
	$(LINT) fmt -E gofumpt,goimports

# "lint" checks the format of the files that it compiles. This target checks the rest: other
# modules, test data, and files for other systems.
.PHONY: fmt-check
fmt-check:
	$(LINT) fmt --diff bench/peers packaging test/operations test/released/program/testdata $$(go list $(TAGS) -f '{{range .IgnoredGoFiles}}{{$$.Dir}}/{{.}} {{end}}' ./...)

.PHONY: vet
vet: ## go vet
	go vet $(TAGS) ./...

.PHONY: lint
lint: ## the linters of .golangci.yml
	$(LINT) run

.PHONY: fix mend
fix mend: fmt ## format, and apply the linters' automatic fixes
	$(LINT) run --fix

.PHONY: inlining
inlining: ## check that the compiler inlines the functions in tools/inlined.txt
	tools/inlining.sh

.PHONY: layers
layers: ## check imports against internal/archtest/layers.txt, and the links in the manual
	$(SHORT_TEST) ./internal/archtest

.PHONY: golden
golden: ## rewrite the golden files; review the diff
	go test -count=1 $(TAGS) $(call packages-with,flag.Bool."update") -update
	go test -count=1 -run Manual ./test/e2e -update
	git diff --stat

## --- the Studio

%/node_modules/.package-lock.json: %/package-lock.json %/package.json
	command -v npm >/dev/null || { echo "the end-to-end tests and the Studio need Node.js 26 or newer, with npm"; exit 1; }
	cd $* && npm ci
	touch $@

.PHONY: studio
studio: $(STUDIO_MODULES) ## build the Studio from studio/ui into studio/dist, which is committed
	cd studio/ui && npm run format && npm run check && npm run build

.PHONY: studio-check
studio-check: $(STUDIO_MODULES) ## check the Studio's sources, and that studio/dist is built from them
	cd studio/ui && npm run check && npm run build -- --outDir $(CURDIR)/bin/studio --emptyOutDir --logLevel warn
	diff -r bin/studio studio/dist || { echo "studio/dist is out of date: run make studio, and commit the result"; exit 1; }

.PHONY: studio-test
studio-test: $(BUILT) $(STUDIO_MODULES) $(NODE_CLIENTS) ## test the Studio in a browser; ROOKERY_PICTURES=1 updates the manual's pictures
	tools/browser.sh
	cd studio/ui && ROOKERY_BIN=$(BIN) npm run test$(VIEWS)

.PHONY: recording
recording: $(BUILT) $(STUDIO_MODULES) $(NODE_CLIENTS) ## record the failover demo for the manual; needs img2webp (Debian: webp)
	tools/browser.sh
	cd studio/ui && ROOKERY_BIN=$(BIN) node --test --test-force-exit test/record-failover.mjs

## --- building

.PHONY: build
build: ## build bin/rookery, bin/rookery-bench and bin/rookery-net
	mkdir -p bin
	go build -ldflags '$(LDFLAGS)' -o bin/ ./cmd/...

.PHONY: checked
checked: ## build bin/checked/rookery, with the invariant checks that tests use
	mkdir -p bin/checked
	go build $(TAGS) -ldflags '$(LDFLAGS)' -o bin/checked/ ./cmd/rookery

.PHONY: demo
demo: build ## start a server with sample data, and run example queries
	bin/rookery demo

.PHONY: install
install: ## install rookery into Go's bin directory, or GOBIN
	go install -ldflags '$(LDFLAGS)' ./cmd/rookery

.PHONY: tools
tools: ## build the pinned tools ahead of their first use
	$(LINT) version
	$(TOOL) benchstat -h >/dev/null 2>&1 || true

.PHONY: clean
clean: ## remove build output
	rm -rf bin

.PHONY: help
help: ## this list
	@grep -hE '^[a-z0-9 -]+:.*## ' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 24

include test/deep/deep.mk bench/bench.mk packaging/packaging.mk
