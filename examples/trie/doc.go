// Package trie maps byte strings to integers with a radix trie that is stored in one flat buffer.
// Nodes refer to each other by offsets, so the garbage collector has nothing to scan, and a copy of
// the buffer is a snapshot.
//
// The package is an exercise in managing raw memory; the server does not use it. Start at format.go
// for the layout, then read [View.Find], [Trie.Put] and [Trie.Delete].
//
// The package takes no locks and starts no goroutines. A [Trie] must not be read while it is being
// modified; concurrent readers use a [Trie.Snapshot].
package trie
