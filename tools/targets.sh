#!/usr/bin/env bash
# Installs the servers for "make targets", the tests of backup targets, unless they are on PATH, and
# links them into bin/targets: MinIO (for S3) from conda-forge, Azurite (for Azure) from npm, and
# OpenSSH (for SFTP). rclone, from conda-forge, serves S3 without locks and SFTP without appends.
set -euo pipefail
cd "$(dirname "$0")/.."

dir=$PWD/bin/targets
mkdir -p "$dir"
PATH=$PATH:/usr/sbin:$dir/conda/bin:$dir/conda-rclone/bin:$dir/npm/node_modules/.bin

if ! command -v minio >/dev/null && command -v micromamba >/dev/null; then
	micromamba create --quiet --yes --prefix "$dir/conda" --override-channels --channel conda-forge minio-server=2025.01.20 >/dev/null
fi
if ! command -v rclone >/dev/null && command -v micromamba >/dev/null; then
	micromamba create --quiet --yes --prefix "$dir/conda-rclone" --override-channels --channel conda-forge rclone >/dev/null
fi
if ! command -v azurite-blob >/dev/null; then
	npm install --silent --ignore-scripts --no-audit --no-fund --prefix "$dir/npm" azurite@3.37.0
fi
# Do not install OpenSSH under systemd, where the package would also start a system-wide server.
if ! command -v sshd >/dev/null && [ "$(id -u)" = 0 ] && [ ! -d /run/systemd/system ] && command -v apt-get >/dev/null; then
	apt-get update -qq || true # the existing package lists may be sufficient
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends openssh-server >/dev/null
fi
[ "$(id -u)" != 0 ] || mkdir -p /run/sshd # sshd does not start as root without it

for name in minio rclone azurite-blob sshd; do
	if ! found=$(command -v "$name"); then
		echo "the tests of backup targets need $name: install it, or for minio and rclone install micromamba" >&2
		exit 1
	fi
	ln -sf "$found" "$dir/$name"
done
