// Package tally maintains the trees that hold counts beside a table, such as the number of revisions
// of each document, and compares them with the table's rows. A record consists of big-endian numbers
// of 8 bytes each. The package has no state.
package tally
