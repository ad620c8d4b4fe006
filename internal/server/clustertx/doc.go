// Package clustertx runs cluster-wide transactions and sessions on one node, and reads and expires
// compare-exchange values.
//
// Start at Service.Transact (transactions.go). A transaction is committed in the cluster's log
// first, and its documents are applied to each replica afterwards, by whichever goroutine needs
// them. Service.View (snapshot.go) is the linearizable read of a cluster-wide session, and
// guards.go relates atomic guards to change vectors.
//
// The server runs two loops of this package: RunApplier applies and confirms transactions that no
// request waits for, and RunExpiration deletes expired values. Each Replica has one lock, a
// channel, which is held while transactions are applied to it.
package clustertx
