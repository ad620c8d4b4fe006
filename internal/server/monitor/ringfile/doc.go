// Package ringfile reads and writes a preallocated file of checksummed slots that is used as a ring
// buffer. The event log and the saved metrics are such files.
//
// Slots are numbered from 1, and a number determines its position in the file. The file has no
// header: the highest valid number marks the newest slot. A slot is one sector, so a torn write
// damages no other slot. Once the file exists, writes need no more disk space.
//
// The package starts no goroutines and has no locks.
package ringfile
