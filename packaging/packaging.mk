# Installation packages. The Makefile includes this file; see docs/start/install.md.

IMAGE ?= rookery:latest
MAINTAINER ?= Rookery maintainers <maintainers@rookery.invalid>
# SOURCE_DATE_EPOCH is the modification time of all packaged files, in Unix seconds. It defaults to
# the commit time, which is the first field of COMMIT in a Git checkout and of archive.txt in a
# source archive, and to 0 if neither has it.
SOURCE_DATE_EPOCH ?= $(or $(shell { echo '$(COMMIT)'; cat internal/base/release/archive.txt; } | grep -oE -m1 '^[0-9]+'),0)
# Packages are for Linux and tar files for the host, unless GOOS is set. The programs that write the
# packages and the man pages are always built for the host.
FOR_HOST := env -u GOOS -u GOARCH
PACKED_OS = $(or $(GOOS),linux)
zip: PACKED_OS = windows
tar: PACKED_OS = $(or $(GOOS),$(shell go env GOOS))
# PACKED is the directory of the rookery binary that goes into the package. HOST is the directory of
# the same program built for this machine, which generates the man pages and shell completions. PACK
# runs the program in packaging/ that writes the packages.
PACKED = bin/$(PACKED_OS)-$(or $(GOARCH),$(shell go env GOARCH))
HOST = bin/$(shell go env GOHOSTOS)-$(shell go env GOHOSTARCH)
PACKAGE_DIR = bin/packages
HOST_BINARY = '$(CURDIR)/$(HOST)/rookery$(shell $(FOR_HOST) go env GOEXE)'
PACK = $(FOR_HOST) go run -C packaging . -out '$(CURDIR)/$(PACKAGE_DIR)' -host $(HOST_BINARY) -time $(SOURCE_DATE_EPOCH) -image '$(IMAGE)' -maintainer '$(MAINTAINER)'

.PHONY: deb tar zip image
deb: ## build a Debian package in bin/packages; GOARCH=arm64 for another architecture
tar: ## build a tar file for /usr/local in bin/packages; also with GOOS=darwin or windows
zip: ## build a zip file for Windows in bin/packages
image: ## build an OCI image archive for Docker and Podman in bin/packages, named IMAGE
deb tar zip image:
	$(FOR_HOST) go build -ldflags '$(LDFLAGS)' -o $(HOST)/ ./cmd/rookery
	GOOS=$(PACKED_OS) go build -ldflags '$(LDFLAGS)' -o $(PACKED)/ ./cmd/rookery ./cmd/rookery-net
	$(PACK) -binary '$(CURDIR)/$(PACKED)/rookery$(if $(filter windows,$(PACKED_OS)),.exe)' $@

RELEASE_PLATFORMS ?= linux/amd64 linux/arm64 darwin/amd64 darwin/arm64 windows/amd64

# A prerelease is named like v1.2.0-rc.1. Image tags cannot hold the "+" of build metadata.
.PHONY: release
release: PACKAGE_DIR = bin/release
release: IMAGE = rookery:$(VERSION)
release: ## build the packages of VERSION=v1.2.3 for RELEASE_PLATFORMS, the chart, the manual and the checksums in bin/release
	@[[ '$(VERSION)' =~ ^v?[0-9]+\.[0-9]+\.[0-9]+(-[0-9A-Za-z.-]+)?$$ ]] || { echo "give a version, as in: make release VERSION=v1.2.3"; exit 1; }
	rm -rf bin/release
	for platform in $(RELEASE_PLATFORMS); do \
		case $$platform in linux/*) formats='tar deb image';; windows/*) formats=zip;; *) formats=tar;; esac; \
		$(MAKE) -j1 $$formats GOOS=$${platform%/*} GOARCH=$${platform#*/} PACKAGE_DIR=$(PACKAGE_DIR) IMAGE='$(IMAGE)'; \
	done
	$(PACK) -binary $(HOST_BINARY) release

.PHONY: lint-workflows
lint-workflows: ## check .github/workflows with actionlint
	go tool -modfile=tools/actionlint/go.mod actionlint

.PHONY: systemd
systemd: ## write the systemd unit for /usr/local/bin/rookery, its user and its settings, in bin/packages
	$(PACK) systemd

# The tests run in their own network namespace, so that servers can use their default addresses.
.PHONY: packages-test
packages-test: ## install, run, upgrade and remove each package in a scratch root, and check the version of each kind of build; needs root
	tools/packages.sh
	go mod download && go -C packaging mod download && go -C packaging vet .
	ROOKERY_DEBIAN=$(CURDIR)/bin/debian go test -count=1 -vet=off -timeout 20m -exec 'unshare --net' ./test/packages
