// Package spill provides temporary files for data that does not fit in memory. Start at
// [Dir.Create].
//
// Each file is encrypted with its own random key, which exists only in memory. The data of an
// encrypted database therefore never reaches the disk as plaintext, also after a crash.
//
// The package has no goroutines or locks.
package spill
