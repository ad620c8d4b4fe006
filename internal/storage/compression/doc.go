// Package compression compresses the values of an environment with dictionaries that it trains on
// those values.
//
// Start at Open (service.go). The write path leads from Service.Begin to Session.Compress
// (session.go); reads use Service.Decompress (decompress.go). Package zdict implements the stored
// formats, which docs/internals/format/compression.md describes.
//
// This package decides which dictionary compresses a value, when to train a new dictionary, and
// when to drop an old one. It knows nothing about documents: a name is any label by which the
// caller groups similar values, such as a collection name. Calls of mutation.Is enable deliberate
// bugs for testing the tests, and return false in normal builds.
//
// The package uses these terms:
//
//   - The stored form of a value is a short header, followed by the compressed or unchanged bytes.
//     The header identifies the dictionary, if any. Dictionary IDs start at 1, and 0 means none.
//   - The registry is two trees in the environment that hold the dictionaries and their reference
//     counts (format.go). To register a dictionary is to add it to the registry.
//   - The copies are two files in the environment's directory, each of which holds all
//     dictionaries, so that values stay readable if the registry is corrupt (copies.go).
//   - The current dictionary of a name is the one that compresses new values of that name.
//   - A candidate is a trained dictionary whose registration is not yet known to be committed.
//   - A ratio is the uncompressed size divided by the stored size, so higher is better.
//
// A dictionary goes through these steps:
//
//   - As values are written under a name, some are kept as samples (reservoir.go), provided that
//     their transaction commits.
//   - Once there are enough samples, a dictionary with a new ID is trained (train.go), and
//     evaluated on samples that were held out from training. If it beats the current one, it is
//     added to the copies and becomes a candidate.
//   - The next write transaction that uses the name registers the dictionary (registry.go) and
//     compresses with it. If that transaction is rolled back, so is the registration, and a later
//     transaction registers the same dictionary under the same ID.
//   - The service monitors the compression ratio (monitor.go). If it falls too far below the
//     expected ratio, sampling starts again.
//   - Dictionaries are reference counted, in the transaction that writes or releases each value. A
//     dictionary without references that is no longer current may be dropped.
//
// A name selects the codec: zstd, or the much cheaper compact format if it has zdict.CompactPrefix.
// Compact names are used by default and are therefore many, so they keep no reservoir: the training
// goroutine reads their samples from the environment (compact.go). conversion.go recompresses values
// during a compaction.
//
// The current dictionary of a name is always read from the caller's transaction and never cached,
// so a transaction cannot use a dictionary that another one registered but did not commit. The
// service caches only what a rollback cannot invalidate, such as the encoder or decoder for an ID.
// An ID always denotes the same dictionary, because it is assigned at training rather than at
// registration, and is never reused.
//
// Training runs in one background goroutine, which exists only while there is work (background.go).
//
// Locks are acquired in this order: Service.trainMu, which is held across I/O; then Service.mu or
// decoderCache.mu; then background.mu.
package compression
