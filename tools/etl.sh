#!/usr/bin/env bash
# Makes sure that there are servers for "make etl", and links them into bin/etl. Those on PATH come first.
set -euo pipefail
cd "$(dirname "$0")/.."

dir=$PWD/bin/etl
mkdir -p "$dir"
PATH=$PATH:/usr/sbin

# debian PACKAGE: installs it as root, but not where systemd runs: there the package would also start a server for everybody.
debian() {
	if [ "$(id -u)" = 0 ] && [ ! -d /run/systemd/system ] && command -v apt-get >/dev/null; then
		apt-get update -qq || true # lists may be there, and good enough
		DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$1" >/dev/null
	fi
}

# link PACKAGE PROGRAM...: links the programs, or says which package has them.
link() {
	local package=$1 name found
	shift
	for name; do
		if ! found=$(command -v "$name"); then
			echo "the tests of ETL need $name: install $package" >&2
			exit 1
		fi
		ln -sf "$found" "$dir/$name"
	done
}

# Debian keeps PostgreSQL's programs off PATH.
find_postgres() {
	for folder in /usr/lib/postgresql/*/bin; do PATH=$PATH:$folder; done
	command -v initdb >/dev/null
}
find_postgres || { debian postgresql && find_postgres; } || true
link postgresql initdb postgres

command -v mariadbd >/dev/null || debian mariadb-server
link mariadb-server mariadb-install-db mariadbd

# OpenSearch stands in for Elasticsearch, and DuckDB reads Parquet files. OpenSearch is linked as the folder that also has its Java.
if [ ! -x "$dir/conda/bin/duckdb" ]; then
	if ! command -v micromamba >/dev/null; then
		echo "the tests of ETL need OpenSearch and DuckDB from conda-forge: install micromamba" >&2
		exit 1
	fi
	micromamba create --quiet --yes --prefix "$dir/conda" --override-channels --channel conda-forge opensearch=3.5.0 duckdb-cli >/dev/null
fi
ln -sf "$dir/conda/bin/duckdb" "$dir/duckdb"

# What Debian has on PATH is a wrapper that runs the system's RabbitMQ node. Kafka's broker runs inside the tests.
PATH=/usr/lib/rabbitmq/bin:$PATH
command -v rabbitmq-server >/dev/null || debian rabbitmq-server
link rabbitmq-server rabbitmq-server epmd
command -v kcat >/dev/null || debian kcat
link kcat kcat
