#!/usr/bin/env bash
# Installs the .NET SDK into bin/oracles, and Lucene 3 and PostgreSQL from Debian, for "make oracles".
set -euo pipefail
cd "$(dirname "$0")/.."

if [ ! -x bin/oracles/lib/dotnet/dotnet ]; then
	if ! command -v micromamba >/dev/null; then
		echo "the comparison with .NET needs its SDK from conda-forge: install micromamba" >&2
		exit 1
	fi
	# The formats of cultures depend on the version of ICU.
	micromamba create --quiet --yes --prefix "$PWD/bin/oracles" --override-channels --channel conda-forge dotnet-sdk=8 icu=78 >/dev/null
fi

packages=(liblucene3-java liblucene3-contrib-java default-jdk-headless postgresql)
if [ ! -f /usr/share/java/lucene3-spellchecker.jar ] || ! command -v javac >/dev/null || [ ! -d /usr/lib/postgresql ]; then
	if [ "$(id -u)" != 0 ]; then
		echo "the comparisons with Lucene and PostgreSQL need these packages of Debian: ${packages[*]}" >&2
		exit 1
	fi
	apt-get update -qq || true # the existing package lists may be sufficient
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}" >/dev/null
fi
