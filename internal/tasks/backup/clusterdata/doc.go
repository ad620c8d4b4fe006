// Package clusterdata backs up what the cluster keeps for a database: its record, subscriptions and backup schedules, identities, compare-exchange values, and the documents of
// cluster-wide transactions that the database may lack.
//
// Start at Capture (capture.go) and Data.Apply (apply.go). All of it is a set of entries, each with a kind, a key and a JSON value (format.go; docs/format/backup.md says
// the same). A capture has all entries, or those in which it differs from the capture before. record.go says which members of a record are carried.
//
// A capture beside the continuous log also lists the individual changes of values, with which a
// restore reaches a point between two captures (rollforward.go). documents.go restores atomic guards.
//
// What is written is in clear: the caller compresses and encrypts it.
package clusterdata
