// Package security keeps the credentials of a secured node and of its cluster, and finds out who a caller is. See ADR 0066.
//
// Start at Open (service.go) and Service.Identify (clients.go). What all nodes share is in tables of the cluster's state (table.go), with secrets encrypted
// by the cluster key (sealing.go). What belongs to one node is in its directory "certificates".
//
// It knows nothing of HTTP. Service.Run is its only goroutine.
package security
