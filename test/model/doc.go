// Package model tests a whole database against a simple model in memory.
//
// The tests apply a history, that is, a sequence of random operations, to both, and compare their
// contents. The operations cover documents, their extensions (such as counters), conflicts,
// expiration, rollups, export and import. Such histories also run with power cuts
// (dbmodel_crash_test.go) and under different storage options (dbmodel_same_answer_test.go).
//
// The contents are compared as dumps. In this package, a dump is a text with one line per item
// (dbmodel_dump_test.go), not an export file. The key of a document is its ID in lower case.
//
// Start at TestDatabase_MatchesModel (dbmodel_harness_test.go). The model is in dbmodel_test.go.
package model
