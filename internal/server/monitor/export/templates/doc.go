// Package templates generates the files in deploy/ that configure monitoring systems: Prometheus
// rules, a Grafana dashboard and a Zabbix template. They derive from metrics.Definitions and
// alert.Rules, and contain no thresholds: the server decides when to raise an alert.
//
// "make golden" rewrites the files. The server does not link this package.
package templates
