// Package storage is the transactional storage engine. An environment is a directory that holds
// named structures: B+trees, fixed-size trees (whose keys and values have a fixed size) and section
// sets (heaps of opaque rows). It has one writer at a time, readers use immutable snapshots, and a
// commit that has returned nil survives a crash.
//
// A commit appends its changes to the write-ahead log, which is stored in journal files, and keeps
// the new page versions in memory. Later, a flush writes these versions to the data file. A sync
// then makes the data file durable, updates the headers, and frees the journals that recovery no
// longer needs. An overflow run, a range of pages with one large value, is handled like one page. A
// snapshot's page table holds its unflushed versions. If the data file is encrypted or not mapped,
// a transaction reads its pages into private copies called frames. An image is a copy of an
// encrypted page, stored in an image file to repair a torn write. A hold (LogHold) keeps journals
// from being freed while a backup needs them.
//
// Start at Open (open.go). The write path leads from Env.Update (write_tx.go) to WriteTx.Commit
// (commit.go), and the read path from Env.View (read_tx.go) to ReadTx.Page. Flush and sync are in
// flush.go, crash recovery in recover.go, compaction in compaction.go, and space usage reports in
// report.go. Commits that do not wait for the disk are in deferred.go. DESIGN.md describes the whole
// design, including the outcome of a crash at each step.
//
// This package is responsible for durability, isolation and recovery. It knows nothing about
// tables, documents or indexes, and it leaves the byte layouts of journals, pages and trees to its
// subpackages. Calls of mutation.Is enable deliberate bugs for testing the tests, and return false
// in normal builds.
//
// Unless Options.ManualFlush or Options.ReadOnly is set, an Env runs four goroutines: the flusher,
// the syncer and the journal preparer (background.go), and a watchdog that logs slow I/O and old
// readers (watchdog.go). An Env without work is suspended until the next write (suspend.go): it
// ends these goroutines and closes most of its files.
//
// Locks are acquired in this order:
//   - Env.initMu
//   - Env.flushMu or Env.syncMu (only Close holds both)
//   - Env.writerMu
//   - snapshotChain.mu, bufferPool.mu, or the locks of package journal
//   - frameCache.mu, then keyCache.mu, then the locks of package secret
//
// flushMu, syncMu and writerMu are held across I/O: they serialize whole operations rather than
// guard fields. The committer of a strict database even holds writerMu while it waits for other
// nodes. Goroutines therefore wait for writerMu and flushMu on channels, so that the virtual time of
// testing/synctest can advance meanwhile.
package storage
