// Package rlz implements relative Lempel-Ziv compression for short values (Hoobin, Puglisi and
// Zobel, "Relative Lempel-Ziv Factorization for Efficient Storage and Retrieval of Web
// Collections", VLDB 2011).
//
// A value is a sequence of phrases, each of which copies a few literal bytes and then a part of a
// shared dictionary. There is no entropy coding, no state to set up for a value, and no reference to
// earlier output. Phrases have a fixed size and a bounded length, so the decoder's loop has no
// unpredictable branch.
//
// Start at the layout in format.go. Encoders and decoders are immutable, safe for concurrent use,
// and retain nothing of a value.
package rlz
