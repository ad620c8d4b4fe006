// Package replication sends the writes of one replica of a database to the other replicas, and
// applies the writes that they send. Every replica accepts writes, and change vectors order the
// versions.
//
// Start at Set (set.go). It keeps one outgoing link to each other member of the database group
// (link.go), and receives their batches (receive.go).
//
// # Terms
//
//   - The source sends changes, and the receiver applies them. A tag, such as "A", names a node.
//   - A change, also called a row, is one entry of the change feed: a document, a tombstone, a
//     revision, a group of counters, a time series segment, and so on. An item is a change as it is
//     encoded in a batch.
//   - A blob, called Content in identifiers, is the data of an attachment. It is identified by its
//     hash, and is transferred separately from the changes that refer to it.
//   - A position is an etag in one replica's change feed. Within a group it is a pair of etags
//     (bundle.Position): one for the source's own writes, and one for the writes of other replicas,
//     which the source relays.
//   - An offer is a message that lists the IDs and change vectors of documents that the source is
//     about to send. The receiver replies which of them it already has, and the source skips those.
//   - A replica is handing over if it is about to be deleted. It sends the changes that only it
//     has, and receives nothing.
//   - The unexported types link and session are for replication within the group. The exported
//     types Link and Session are for external replication, which is with databases outside the
//     group.
//   - A peer is another replica in the code for replication within the group. In the code for
//     external replication, such as the types peer and PeerStatus, it is a database outside the
//     group.
//
// # Within a group
//
// A source reads its change feed in etag order (reader.go) and sends the changes that the receiver
// lacks. The receiver applies each batch in one transaction, together with its position in the
// source's feed. After a disconnect it reports where to resume, so the source stores nothing.
//
// Batches also carry two change vectors. The known vector describes the writes that a replica has,
// which keeps a change from crossing a link twice. The settled vector describes the writes that all
// replicas have; a tombstone is purged once it is settled. A replica is overdue if it has been
// offline for so long that tombstones are no longer retained for it. When it returns, it compares
// its documents with a source in a census. A census is part of the handshake that opens a session;
// both are in census.go.
//
// A new or lagging replica is fed: it receives everything from a single source, its mentor
// (mentor.go, feeding.go), which slows down while it serves clients (pacer.go). The other sources
// are meanwhile on standby, and send it nothing.
//
// A replica whose files may have been rolled back starts a new epoch before it writes (epoch.go,
// external_rollback.go; docs/internals/adr/0106). If it has already reused etags, it forks: it
// reissues those writes in a new epoch (fork.go).
//
// Writes can wait for a majority of the replicas (quorum.go). Bulk loads slow down before that
// majority lags (throttle.go), and large attachments are copied before they are attached
// (staging.go).
//
// Connections come from package cluster/transport. The rationale is in docs/internals/adr/0046, and
// the messages are in docs/internals/format/cluster-connections.md.
//
// # Between groups
//
// Set.Exchange (external_session.go) runs a session with a database outside the group. The first
// message of each side is its hello (external_hello.go). A session has a sending half
// (external_export.go, external_reader.go) and a receiving half (external_import.go). A destination
// is an outside database to which this group sends. All replicas know the progress of each
// destination (external_state.go) and retain tombstones for it (peer_tracker.go).
//
// The change vector of an external change lists its holders, which are the groups known to have
// that version. A change is not sent to a holder, which prevents loops. The rationale is in
// docs/internals/adr/0101, and the messages are in docs/internals/format/external-replication.md.
//
// # Concurrency
//
// Each link has a goroutine, and another that reads acknowledgements while it is connected.
// Incoming sessions run in the goroutine that calls Receive. Exchange starts a goroutine for
// reading and one for each half, and one peerTracker goroutine runs while any external link sends.
// Set.mu is taken before link.mu.
package replication
