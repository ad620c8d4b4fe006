// Package dbrecord validates a database record that a client submits, so that no part of it is
// accepted and then silently ignored. Start at Check.
//
// The cluster stores any record, and that cannot change: all builds must apply a log entry in the
// same way, and records from earlier releases and backups must load. The check therefore runs
// before the record is proposed, and only on the parts that differ from the stored record. For the
// same reason, this package gives properties the spelling that the cluster requires.
package dbrecord
