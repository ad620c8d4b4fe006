// Package column keeps the approximate value of one field for every row of an index, in one byte of
// memory for each row.
//
// The values of the field are divided into up to 256 buckets, which are ranges with about equally
// many rows, as in an equi-depth histogram. A Column holds the bucket of each row. That decides a
// range condition for all rows but those in the buckets of its two bounds, and it sorts rows except
// within a bucket. The technique is known as a column sketch (Hentschel, Kester and Idreos, 2018).
//
// Start at Builder. To this package, a value is a byte string, and values compare bytewise. It takes
// no locks and starts no goroutines.
package column
