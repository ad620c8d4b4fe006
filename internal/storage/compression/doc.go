// Package compression compresses the values of an environment with zstd dictionaries that it trains
// on those values.
//
// Start at Open (service.go). The write path leads from Service.Begin to Session.Compress
// (session.go); reads use Service.Decompress (decompress.go). Package zdict implements the stored
// formats, which docs/format/compression.md describes.
//
// This package decides which dictionary compresses a value, when to train a new dictionary, and
// when to drop an old one. It knows nothing about documents: a name is any label by which the
// caller groups similar values.
//
// A dictionary goes through these steps:
//
//   - As values are written under a name, some are kept as samples (reservoir.go), provided that
//     their transaction commits.
//   - Once there are enough samples, a dictionary is trained (train.go) and evaluated on held-out
//     samples. If it beats the current one, it gets an ID and is added to the two files in the
//     environment's directory that hold copies of all dictionaries (copies.go).
//   - The next write transaction that uses the name registers the dictionary (registry.go) and
//     compresses with it. If that transaction is rolled back, so is the registration, and a later
//     transaction registers the same dictionary under the same ID.
//   - The service monitors the compression ratio (monitor.go). If it falls too far below the
//     expected ratio, sampling starts again.
//   - Dictionaries are reference counted, in the transaction that writes or releases each value. A
//     dictionary without references that is no longer current may be dropped.
//
// The current dictionary of a name is always read from the caller's transaction and never cached,
// so a transaction cannot use a dictionary that another one registered but did not commit. Memory
// holds only facts that cannot become false. In particular, an ID always denotes the same
// dictionary, because it is assigned at training rather than at registration, and is never reused.
//
// Training runs in one background goroutine, which exists only while there is work (background.go).
//
// Locks are acquired in this order: Service.trainMu, which is held across I/O; then Service.mu or
// decoderCache.mu; then background.mu.
package compression
