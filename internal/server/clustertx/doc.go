// Package clustertx runs cluster-wide transactions on one node, serves the reads of cluster-wide
// sessions, and reads and expires compare-exchange values. A cluster-wide session is a client
// session that saves its changes as a cluster-wide transaction; see docs/develop/isolation.md.
//
// Start at Service.Transact (transactions.go). A transaction is committed in the cluster's log
// first, and its documents are applied to each replica afterwards, by whichever goroutine needs
// them. Each node then confirms to the cluster how far it has applied, and the cluster stores a
// transaction until all replicas have confirmed it. Service.View (snapshot.go) is the linearizable
// read of a cluster-wide session, and guards.go relates atomic guards to change vectors.
//
// The write sets of a strict database (see package strict) are applied and confirmed in the same way.
// There, a transaction runs in the database's committer, and is part of a write set (strict.go).
//
// The server runs two loops of this package: RunApplier applies the transactions that no request
// waits for and sends the confirmations, and RunExpiration deletes expired values. Each Replica has
// one lock, a channel, which is held while transactions are applied to it.
package clustertx
