// Package acme orders and renews a certificate from a public authority (RFC 8555). See ADR 0069.
//
// Start at Client.Obtain (client.go). An order's progress is a State (state.go), which is saved before each request that cannot be repeated for free. So whoever
// has the Store resumes an order that was interrupted. order.go has the steps, challenge.go the proofs, and renewal.go the time of the next order.
//
// It starts no goroutine but that of Listen, and knows nothing of the cluster. Its caller decides when to try again.
package acme
