// Package readahead decides what to read from disk for a mapped data file. Start at Policy.Access.
//
// By default, Linux reads hundreds of kilobytes around each page fault. If the file is larger than
// memory, every lookup then pays for that read, and evicts useful pages. A Policy turns this off,
// and reads only the page that is needed, unless the recent accesses look like a scan. See ADR 0146.
//
// A Policy only gives advice, so a wrong decision costs time, but never changes a result. The
// package takes no locks and starts no goroutines.
package readahead
