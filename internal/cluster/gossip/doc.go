// Package gossip spreads the status of each node to all other nodes, without a leader. A status
// describes the health of the node and the progress of its replicas.
//
// Start at Table (table.go), which holds one node's copy of all statuses. In each round, once per
// second, a node creates a new version of its own status and sends a digest, the list of the
// versions that it has, to a few random peers. Each peer responds with the statuses that are newer
// on its side, and requests the ones that it lacks. This is anti-entropy with flow control, as in
// "Efficient Reconciliation and Flow Control for Anti-Entropy Protocols" (van Renesse, Dumitriu,
// Gough, Thomas, 2008): if not everything fits in a message, the statuses on which the receiver is
// furthest behind go first. A Table treats a status as an opaque payload; Record (record.go)
// defines its contents.
//
// A Table does no I/O, reads no clock and starts no goroutines. It returns messages, and package
// cluster sends them on a separate connection, without a guarantee of delivery. The
// tests drive a hundred tables through message loss, crashes and partitions in virtual time. Each
// call of mutation.Is guards a deliberate bug that these tests must detect; in normal builds it
// returns false, so the bug is off.
//
// The list of members comes from the Raft log. Gossip decides neither membership nor leadership: a
// lost or late message only makes a status stale, and its age is reported.
//
// # Why not a library
//
// hashicorp/memberlist, the usual choice, opens its own UDP and TCP listeners, discovers members by
// itself, and probes them from goroutines on the real clock. Rookery opens and accepts all
// connections in one place (package transport) and gets its members from Raft. Its tests need a
// protocol that advances only when it is called, with time and randomness supplied by the caller.
// That leaves only the exchange of versions, which this package implements.
package gossip
