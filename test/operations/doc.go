// Package operations tests monitoring, diagnosis and deployment with the real binary and with the
// programs that operators use: Prometheus, Alertmanager, Zabbix, Net-SNMP, Telegraf's plugin, the
// OpenTelemetry collector, Helm, the Kubernetes API server and Compose.
//
// The tests have the build tag "operations". "make operations" installs the programs and runs them.
package operations
