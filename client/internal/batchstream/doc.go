// Package batchstream parses the stream on which a subscription's worker receives its batches. The
// stream has one JSON object per line; docs/reference/subscription-workers.md describes the lines.
//
// A [LineReader] splits the stream into lines, and a [Parser] assembles them into batches. The
// package only locates each document and its metadata, and leaves decoding to the caller, which can
// do it in parallel. It takes no locks and starts no goroutines.
package batchstream
