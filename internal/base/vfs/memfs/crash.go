package memfs

import (
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// A CrashMode selects among the states that a power cut may leave.
type CrashMode uint8

// The crash modes. SyncedOnly and AllWritten ignore the seed.
const (
	SyncedOnly   CrashMode = iota // only durable data survives
	AllWritten                    // everything survives, including the operation in flight
	RandomSubset                  // each 4 KiB block is in any state since its last sync
	Torn                          // like RandomSubset, for each 512-byte sector
)

var modeNames = [...]string{"synced-only", "all-written", "random-subset", "torn"}

// String returns the mode in lower-case letters.
func (m CrashMode) String() string {
	if int(m) < len(modeNames) {
		return modeNames[m]
	}
	return "unknown"
}

// CrashModes returns all modes, for tests that try each.
func CrashModes() []CrashMode {
	return []CrashMode{SyncedOnly, AllWritten, RandomSubset, Torn}
}

// AfterCrash returns a new file system with the state that a power cut would leave. The cut happens
// now, or at the operation chosen with DieAtOp. The result has no unsynced data and no locks, and
// has only the options given here. f is not modified. Equal seeds give equal results.
//
// Files that the crash did not affect share their bytes with f until they are written or mapped.
func (f *FS) AfterCrash(mode CrashMode, seed uint64, opts ...Option) *FS {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.isRecording {
		return f.crashAtLocked(f.opCount, mode, seed, opts)
	}
	invariant.Assert(!f.crashesDisabled, "AfterCrash on a disk made with WithoutCrashTracking")
	return newFSAfterCrash(crash{disk: f.disk, inFlight: f.inFlight, mode: mode, seed: seededRand(seed)}, opts)
}

func newFSAfterCrash(c crash, opts []Option) *FS {
	f := newFS(opts)
	f.disk = c.buildImage(true, !f.crashesDisabled)
	f.startRecording()
	return f
}

// crash holds the parameters of one simulated power cut.
type crash struct {
	disk     *disk
	inFlight *Op // nil if the power was cut between operations
	mode     CrashMode
	seed     seededRand
}

// buildImage builds the disk that survives the crash. readable and crashable set the fields of the
// same names in the result.
func (c crash) buildImage(readable, crashable bool) *disk {
	result := &disk{nodes: map[int]*node{}, readable: readable, crashable: crashable}
	result.root = c.copyDir(result, c.disk.root, c.survivingEntries())
	return result
}

// copyDir copies what survives of dir and of everything below it into result. entries is the result
// of survivingEntries; a directory that is missing from that map keeps its durable entries. copyDir
// visits the names in sorted order, so that node IDs are deterministic.
func (c crash) copyDir(result *disk, dir *node, entries map[*node]map[string]*node) *node {
	copied := newDirectory(result.nextID())
	result.nodes[copied.id] = copied
	names := entries[dir]
	if names == nil {
		names = dir.durableEntries
	}
	for _, name := range slices.Sorted(maps.Keys(names)) {
		child := c.copyNode(result, names[name], entries)
		child.parent, child.name = copied, name
		copied.entries[name] = child
		if result.crashable {
			copied.durableEntries[name] = child
		}
	}
	return copied
}

// copyNode is like copyDir for a node that may be a file or a directory.
func (c crash) copyNode(result *disk, n *node, entries map[*node]map[string]*node) *node {
	if n.isDir {
		return c.copyDir(result, n, entries)
	}
	data := c.survivingContent(n)
	copied := &node{id: result.nextID(), size: int64(len(data.bytes)), current: data}
	if result.crashable {
		copied.synced = copied.current.share()
	}
	result.nodes[copied.id] = copied
	result.usedBytes += copied.size
	return copied
}

// survivingEntries returns the entries, after the crash, of each directory in which at least one
// pending change survives. For each directory, some prefix of its changes survives. A rename
// between two directories survives in both or in neither, and if it is lost, so are all later
// changes to both.
func (c crash) survivingEntries() map[*node]map[string]*node {
	pending := c.disk.pending
	if c.inFlight != nil {
		if change := c.disk.newDirChange(c.inFlight); change.node != nil {
			pending = append(slices.Clip(pending), change)
		}
	}
	result := map[*node]map[string]*node{}
	entriesOf := func(dir *node) map[string]*node {
		if result[dir] == nil {
			result[dir] = maps.Clone(dir.durableEntries)
		}
		return result[dir]
	}
	dirHasLostChange := map[*node]bool{}
	for i, change := range pending {
		survives := true
		for _, dir := range change.dirs() {
			survives = survives && !dirHasLostChange[dir] && c.survives(dir, i, len(pending))
		}
		if survives {
			change.apply(entriesOf)
			continue
		}
		for _, dir := range change.dirs() {
			dirHasLostChange[dir] = true
		}
	}
	return result
}

// survives reports whether the change to dir with index i, among the n pending changes of all
// directories, may survive. In the random modes, each directory draws a cutoff between 0 and n, and
// loses its changes from that index on.
func (c crash) survives(dir *node, i, n int) bool {
	switch c.mode {
	case SyncedOnly:
		return false
	case AllWritten:
		return true
	case RandomSubset, Torn:
	}
	return i < int(c.seed.draw(purposeEntries, dir.id, 0)%uint64(n+1))
}

// survivingContent returns the content of the file n after the crash. It starts from the synced
// bytes, and applies the parts of the pending writes and of the operation in flight that a
// crashPlan lets survive.
func (c crash) survivingContent(n *node) content {
	writes := n.writes
	if c.inFlightModifies(n) {
		writes = append(slices.Clip(writes), n.newPendingWrite(c.inFlight))
	}
	if len(writes) == 0 {
		return n.synced.share()
	}
	result := content{bytes: slices.Clone(n.synced.bytes)}
	p := c.plan(n, writes)
	for i, w := range writes[:p.writesEnd] {
		switch {
		case w.shrinks:
			result.resize(min(w.size, int64(len(result.bytes))))
		case w.writeThrough:
			result.write(w.data, w.off)
		case w.data != nil:
			p.writeSurvivingUnits(&result, w, i)
		}
	}
	result.resize(p.size)
	return result
}

// inFlightModifies reports whether the operation in flight changes the bytes or the length of n.
func (c crash) inFlightModifies(n *node) bool {
	op := c.inFlight
	return op != nil && op.node == n.id && (op.Kind == Write || op.Kind == Truncate || op.Kind == Allocate)
}
