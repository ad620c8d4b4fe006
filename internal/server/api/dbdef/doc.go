// Package dbdef handles the parts of a database record that several feature packages of the HTTP
// API change. It validates and saves index definitions, and validates policies. A policy is the
// configuration of one feature, such as revisions or expiration, and is one property of the record.
//
// Start at SaveIndexes and CheckPolicy. The package has no state, goroutines or locks.
package dbdef
