// Package replication sends what is written to one copy of a database to the others, and takes in what they send.
//
// Start at Set (set.go): it keeps one link to each other member of the database's group (link.go), and takes their batches (receive.go).
//
// A source reads its change feed by etag (reader.go) and sends what the other side does not have. The other side applies a batch in one transaction, together with how far it is; so after a
// break it says where to go on, and the source stores nothing. What a copy knows of others' writes travels with the batches, as change vectors: nothing crosses a link twice, and a tombstone goes when all copies have it.
//
// A replica that is being filled gets everything from one mentor (mentor.go, feeding.go), which slows down while it has clients (pacer.go).
//
// A replica whose files may have been rolled back starts an epoch before it writes (epoch.go, fork.go,
// external_rollback.go; docs/adr/0106).
//
// Writes can wait for a majority of the replicas (quorum.go). Loads slow down before that majority
// lags (throttle.go), and large attachments are copied before they are attached (staging.go).
// Set.mu is taken before link.mu.
//
// Databases outside the group are met in sessions (Set.Exchange, external_session.go) with a half that sends (external_export.go, external_reader.go) and one that receives (external_import.go). How far each
// destination is, all replicas know (outside.go), and hold tombstones for it (keeper.go). docs/adr/0101 says why so, docs/format/external-replication.md has the messages.
//
// Connections are those of package cluster/transport. docs/adr/0046 says why so, docs/format/cluster-connections.md has the messages.
package replication
