// Package dbrecord checks a database record that a client puts, so that no part of it is accepted
// and then ignored. Start at Check.
//
// The cluster stores any record, and must go on doing so: all builds have to apply a log entry in
// the same way, and records from earlier releases and backups have to load. The check therefore runs
// before the record is proposed, and only on the parts that differ from the stored record.
package dbrecord
