// Package security keeps the credentials of a secured node and of its cluster, and finds out who a caller is. See ADR 0066.
//
// Start at Open (service.go) and Service.Identify (clients.go). What all nodes share is in tables of the cluster's state (table.go), with secrets encrypted
// by the cluster key (sealing.go). What belongs to one node is in its directory "certificates".
//
// Certificates of other authorities begin at Service.ServerCertificate (serving.go); see ADR 0069.
// Nodes talk by Peers (peers.go) and verify each other by trust.go. A new one asks with Service.Join (enroll.go), a member answers with Service.ServeJoins (admit.go). See ADR 0067.
//
// It knows nothing of HTTP. Its goroutines belong to Service.Run and Service.ServeJoins.
package security
