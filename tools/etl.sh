#!/usr/bin/env bash
# Installs the servers for "make etl" unless they are on PATH, and links them into bin/etl.
set -euo pipefail
cd "$(dirname "$0")/.."

dir=$PWD/bin/etl
mkdir -p "$dir"
PATH=$PATH:/usr/sbin

# apt_install PACKAGE installs a package if the script runs as root. It does nothing under systemd,
# where the package would also start a system-wide server.
apt_install() {
	if [ "$(id -u)" = 0 ] && [ ! -d /run/systemd/system ] && command -v apt-get >/dev/null; then
		apt-get update -qq || true # the existing package lists may be sufficient
		DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "$1" >/dev/null
	fi
}

# link PACKAGE PROGRAM... links the programs into bin/etl. If a program is missing, it tells the
# user to install PACKAGE, and exits.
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

# find_postgres extends PATH, because Debian installs PostgreSQL's programs outside it, and reports
# whether they are then found.
find_postgres() {
	for folder in /usr/lib/postgresql/*/bin; do PATH=$PATH:$folder; done
	command -v initdb >/dev/null
}
find_postgres || { apt_install postgresql && find_postgres; } || true # link reports a failure
link postgresql initdb postgres

command -v mariadbd >/dev/null || apt_install mariadb-server
link mariadb-server mariadb-install-db mariadbd

# OpenSearch substitutes for Elasticsearch, and DuckDB reads Parquet files. OpenSearch is used from
# the conda directory, which also contains its Java runtime.
if [ ! -x "$dir/conda/bin/duckdb" ]; then
	if ! command -v micromamba >/dev/null; then
		echo "the tests of ETL need OpenSearch and DuckDB from conda-forge: install micromamba" >&2
		exit 1
	fi
	micromamba create --quiet --yes --prefix "$dir/conda" --override-channels --channel conda-forge opensearch=3.5.0 duckdb-cli >/dev/null
fi
ln -sf "$dir/conda/bin/duckdb" "$dir/duckdb"

# Debian's rabbitmq-server on PATH is a wrapper that starts the system-wide RabbitMQ instance, so
# prefer the real program. RabbitMQ also needs epmd, Erlang's port mapper.
PATH=/usr/lib/rabbitmq/bin:$PATH
command -v rabbitmq-server >/dev/null || apt_install rabbitmq-server
link rabbitmq-server rabbitmq-server epmd
# Kafka needs no server, because its broker runs inside the tests. They use kcat as an independent
# Kafka client.
command -v kcat >/dev/null || apt_install kcat
link kcat kcat
