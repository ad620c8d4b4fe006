#!/usr/bin/env bash
# Installs the tools for "make packages-test", and a minimal Debian in bin/debian. The tests install
# Rookery's release packages into copies of that directory, never into the host system.
set -euo pipefail
cd "$(dirname "$0")/.."
PATH=$PATH:/usr/sbin

# The unshare command only probes whether network namespaces and chroot are permitted.
if [ "$(id -u)" != 0 ] || ! unshare --net chroot / true; then
	echo "the tests of packages need root on Linux, with chroot and network namespaces" >&2
	exit 1
fi
if ! command -v systemd-analyze >/dev/null; then
	echo "the tests of packages need systemd-analyze, which comes with systemd" >&2
	exit 1
fi
missing=()
for name in debootstrap skopeo strace umoci; do
	command -v "$name" >/dev/null || missing+=("$name")
done
if [ ${#missing[@]} -gt 0 ]; then
	apt-get update -qq || true # the existing package lists may be sufficient
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >/dev/null
fi
# Build the directory under another name, so that an interrupted run leaves no incomplete
# bin/debian. debootstrap runs in its own mount namespace, so that its mounts do not outlive it.
if [ ! -d bin/debian ]; then
	mkdir -p bin
	rm -rf --one-file-system bin/debian.new
	unshare --mount debootstrap --variant=minbase --include=adduser bookworm bin/debian.new >/dev/null
	rm -f bin/debian.new/var/cache/apt/archives/*.deb
	mv bin/debian.new bin/debian
fi
