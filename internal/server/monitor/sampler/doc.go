// Package sampler reads the sources of a node's metrics each second, and publishes the values as a
// metrics.History.
//
// Start at Sampler.sample. A package that measures something registers a Source or a
// DatabaseSource. A package that computes series from other series, such as alerts, registers a
// function with BeforePublish. All other packages read Sampler.History.
//
// Run has one goroutine, which never calls a source. Each round starts a second goroutine that
// reads the sources in turn. If that takes too long, each remaining source gets its own goroutine,
// so a source that hangs does not hold up the others. Such a source keeps its last values, and is
// not read again until it returns.
//
// An idle database is checked each second by an idleDetector, and most of its sources are read only
// every 30 seconds; see DatabaseSource.SkipIdle.
//
// The lock order is Sampler.round, then Sampler.mu or reader.mu. No mutex is held while a source or
// a hook runs.
package sampler
