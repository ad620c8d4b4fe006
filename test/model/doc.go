// Package model tests a whole database against a simple model in memory.
//
// The tests apply random operations to both, and compare their contents. The operations cover
// documents, their extensions, conflicts, expiration, rollups, export and import. The same
// histories also run with power cuts (dbmodel_crash_test.go) and under different storage options
// (dbmodel_same_answer_test.go).
//
// Start at TestDatabase_MatchesModel (dbmodel_harness_test.go). The model is in dbmodel_test.go.
package model
