#!/usr/bin/env bash
# Installs the programs for "make operations", and links or builds them in bin/operations. The tests
# need Debian, whose packages of Zabbix they use, and root for network namespaces.
set -euo pipefail
cd "$(dirname "$0")/.."

dir=$PWD/bin/operations
mkdir -p "$dir"

# erlang-snmp provides the standard MIBs, which the package snmp omits.
packages=(prometheus prometheus-alertmanager snmp smitools erlang-snmp iproute2 curl openssl
	postgresql zabbix-server-pgsql zabbix-frontend-php php-cli php-pgsql)
if ! dpkg --status "${packages[@]}" >/dev/null 2>&1; then
	# Under systemd, the packages would also start system-wide servers.
	if [ "$(id -u)" != 0 ] || [ -d /run/systemd/system ]; then
		echo "the tests of operations need these Debian packages: ${packages[*]}" >&2
		exit 1
	fi
	apt-get update -qq || true # the existing package lists may be sufficient
	DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}" >/dev/null
fi

if [ ! -x "$dir/conda/bin/helm" ]; then
	if ! command -v micromamba >/dev/null; then
		echo "the tests of operations need Helm, Kubernetes and Compose from conda-forge: install micromamba" >&2
		exit 1
	fi
	micromamba create --quiet --yes --prefix "$dir/conda" --override-channels --channel conda-forge \
		kubernetes-helm=4.2 kubernetes-server=1.34 kubernetes-client=1.34 etcd docker-compose >/dev/null
fi
for program in /usr/sbin/zabbix_server /usr/lib/postgresql/*/bin/{initdb,postgres} \
	"$dir"/conda/bin/{helm,kube-apiserver,kube-controller-manager,kubectl,etcd,docker-compose}; do
	ln -sf "$program" "$dir"
done

go build -C test/operations/telegraf -o "$dir/telegraf-ravendb" .

# Neither Debian nor conda-forge has the OpenTelemetry collector, so its own builder makes one.
if [ ! -x "$dir/otelcol" ]; then
	collector=go.opentelemetry.io/collector version=v0.165.0
	cat >"$dir/builder.yaml" <<-END
		dist: {name: otelcol, output_path: "$dir/collector"}
		receivers: [{gomod: $collector/receiver/otlpreceiver $version}]
		exporters: [{gomod: $collector/exporter/debugexporter $version}]
	END
	go run "$collector/cmd/builder@$version" --skip-compilation --config "$dir/builder.yaml"
	go build -C "$dir/collector" -o "$dir/otelcol" .
fi
