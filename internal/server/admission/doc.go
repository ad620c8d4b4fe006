// Package admission decides when a request may start, and refuses requests that an overloaded node
// could not serve in time. Start at Controller.Admit. ADR 0137 gives the reasons for the design.
//
// A request waits in a queue while the processors are saturated, or while a Resource that it needs
// is congested. It has not read its body by then, so it takes little memory and has had no effect.
// A queue refuses requests if it is slow and keeps growing; see queueLimit.
//
// The number of running requests has no limit. A request that waits for an index, a replica or its
// client uses no processor, and therefore delays no other request.
//
// A ConnLimiter bounds the connections on which requests arrive, by the memory of the node and by
// the file descriptors that the process has left.
//
// The package starts no goroutines. Its only lock is Controller.mu.
package admission
