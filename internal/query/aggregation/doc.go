// Package aggregation computes the groups of a query in memory, by hashing.
//
// Start at Table (table.go). Each worker of a parallel scan fills its own table, and Table.Merge combines
// them. The results depend neither on the number of tables nor on the division of the rows. columns.go has
// the aggregate functions. All memory is reserved before it is allocated; nothing spills.
//
// The package reads no storage, and has no goroutines or locks.
package aggregation
