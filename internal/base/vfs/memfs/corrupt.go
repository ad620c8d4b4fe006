package memfs

import (
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// Files returns the paths of all files, sorted.
func (f *FS) Files() []string {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return slices.Sorted(maps.Keys(f.disk.files()))
}

// files returns the files that are linked into the tree, by path.
func (d *disk) files() map[string]*node {
	found := map[string]*node{}
	for _, n := range d.nodes {
		if n.parent != nil && !n.isDir {
			found[n.path()] = n
		}
	}
	return found
}

// Corrupt passes a copy of the named file's contents to the modify callback, and durably replaces
// the contents with the result. modify may change the copy in place. Corrupt simulates damage from
// outside, and does not count as an operation. Existing mappings reflect the change if the length
// stays the same.
//
// Corrupt panics if the file does not exist, or if f is recording, because the recording would miss
// the change.
func (f *FS) Corrupt(name string, modify func([]byte) []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	invariant.Assert(!f.isRecording, "corrupt %q while recording", name)
	n, err := f.find(name)
	invariant.Assert(err == nil && !n.isDir, "cannot corrupt %q: not a file", name)
	bytes := modify(slices.Clone(n.current.bytes))
	f.disk.usedBytes += int64(len(bytes)) - n.size
	n.size = int64(len(bytes))
	n.current.resize(n.size)
	n.current.write(bytes, 0)
	if f.disk.crashable {
		n.writes = nil
		n.synced = content{bytes: slices.Clone(bytes)}
	}
}
