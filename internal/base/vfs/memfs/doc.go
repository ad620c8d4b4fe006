// Package memfs is an in-memory file system that can simulate power cuts.
//
// Start at [New]. [FS.AfterCrash] returns the state that a power cut would leave, and [FS.CrashAt]
// simulates a power cut at any operation of a recorded run.
//
// Such a state is called a crash image, or just an image. Only mutating calls count as operations
// (see [Op]), and the operation during which the power is cut is in flight. A node is a file or a
// directory, like an inode.
//
// # Crash model
//
// The model assumes only what POSIX guarantees, not the stronger behavior of any real file system:
//   - Each block of unsynced data is independently in any state that it has had since the last
//     sync. Of the unsynced changes to a file's length, some prefix survives: all changes up to
//     some point, and none after it.
//   - A write to a WriteThrough file is durable once it has returned. A write in flight may be
//     torn.
//   - Creations, removals and renames are durable once their directory has been synced. Before
//     that, some prefix of the operations on each directory survives. A rename is atomic. Syncing a
//     new file does not make its name durable.
//   - MkdirAll is durable when it returns. Locks do not survive.
//
// The package is deterministic: the same operations and the same seed produce the same bytes. It
// uses no clock, no goroutines and no other source of randomness.
//
// # Mappings
//
// A file is stored in one byte slice, and Map returns part of that same slice, so the mapping
// reflects later writes as mmap does. A file that grows may be reallocated, and older mappings then
// keep the old bytes, so map a file again after growing it. Reading a mapping while another
// goroutine writes to other bytes of the file is not a data race.
package memfs
