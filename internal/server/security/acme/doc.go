// Package acme orders and renews a certificate from a public certificate authority (CA) with the
// ACME protocol (RFC 8555). See ADR 0069. In ACME, an order is a request for one certificate. For
// each domain name in the order, the client must solve a challenge, which proves that it controls
// the name: it publishes a value in the DNS or over HTTP, and the CA validates that value.
//
// Start at Client.Obtain (client.go). The progress of an order is a State (state.go), which is
// saved before every request that cannot be repeated without cost. Any client with the same Store
// can therefore resume an interrupted order. order.go contains the steps of an order, challenge.go
// solves the challenges, and renewal.go schedules the next order.
//
// Only Client.Listen starts a goroutine. The package knows nothing about the cluster, and leaves it
// to the caller to decide when to retry.
package acme
