package memfs

import "github.com/rookerydb/rookery/internal/base/invariant"

// A recording is the state for replaying a run up to any of its operations.
type recording struct {
	start *disk // the disk before the first operation
	disk  *disk // the disk after the operations replayed so far
	// number of operations replayed so far
	replayed int
}

// CrashAt is like AfterCrash but cuts the power during operation op of the recorded run. All
// earlier operations have run, and op itself may be complete, absent or partly done. If op equals
// OpCount, the power is cut after the last operation. f must have been created with Record.
//
// Calls with ascending op replay each operation only once. A call with a lower op replays from the
// beginning.
func (f *FS) CrashAt(op int, mode CrashMode, seed uint64, opts ...Option) *FS {
	f.mu.Lock()
	defer f.mu.Unlock()
	invariant.Assert(f.isRecording, "CrashAt on a disk made without Record")
	return f.crashAtLocked(op, mode, seed, opts)
}

func (f *FS) crashAtLocked(at int, mode CrashMode, seed uint64, opts []Option) *FS {
	invariant.Assert(at >= 0 && at <= f.opCount, "crash at operation %d of %d", at, f.opCount)
	r := &f.replay
	if r.disk == nil || at < r.replayed {
		r.rewind()
	}
	for ; r.replayed < at; r.replayed++ {
		r.disk.apply(&f.ops[r.replayed])
	}
	inFlight := f.inFlight
	if at < f.opCount {
		inFlight = &f.ops[at]
	}
	return newFSAfterCrash(crash{disk: r.disk, inFlight: inFlight, mode: mode, seed: seededRand(seed)}, opts)
}

func (r *recording) rewind() {
	r.replayed = 0
	// r.start has no unsynced changes, so its crash image is a plain copy with the same node IDs.
	r.disk = crash{disk: r.start}.buildImage(false, true)
}

// startRecording starts recording from the disk's current state, if Record was given. From then on,
// the durable state is derived from the recording, so the disk itself no longer maintains it.
func (f *FS) startRecording() {
	if !f.isRecording {
		return
	}
	f.replay.start = crash{disk: f.disk}.buildImage(false, true)
	f.disk.crashable = false
	for _, n := range f.disk.nodes {
		n.synced, n.durableEntries = content{}, nil
	}
}
