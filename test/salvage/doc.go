// Package salvage tests internal/documents/salvage on whole databases.
//
// The tests build a database with package salvagetest, damage its files, and compare what
// salvage.Run recovers with what was written. Start at salvage_test.go.
package salvage
