// Package raven presents the metrics of a node under RavenDB's names, so that existing dashboards,
// Telegraf's plugin and SNMP templates keep working.
//
// Start at table.go, which gives each field its OID, JSON property and Prometheus name. A View
// computes the fields from a metrics.History, and reads nothing else. A field that has no
// measurement is absent, never zero.
//
// Some fields need statistics that no other part of the server uses. The first use of an Exporter
// adds their sources (sources.go) to the sampler, so they cost nothing on other nodes.
//
// An Agent has two goroutines, which end with Agent.Close: one responds to SNMP requests, and one
// saves the numbers of new databases and indexes. Only the second one uses the disk.
package raven
