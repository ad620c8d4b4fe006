package memfs

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// FS is an in-memory vfs.FS. Names are cleaned, so "db" and "/db" are the same.
type FS struct {
	dieAt           int // operation at which the power is cut; -1 for never
	onPowerCut      func()
	isRecording     bool
	crashesDisabled bool
	sizeBytesMax    int64 // 0 means no limit

	mu   sync.RWMutex // guards the fields below and all nodes, but not mapped bytes
	disk *disk
	// ops holds the operations that Ops returns, and opCount counts all operations that have
	// succeeded.
	ops      []Op
	opCount  int
	inFlight *Op // the operation during which the power was cut
	replay   recording
}

// New returns an empty file system.
func New(opts ...Option) *FS {
	f := newFS(opts)
	f.disk = newDisk(true, !f.crashesDisabled)
	f.startRecording()
	return f
}

// newFS returns an FS with the given options. The caller must set its disk.
func newFS(opts []Option) *FS {
	f := &FS{dieAt: -1}
	for _, opt := range opts {
		opt(f)
	}
	return f
}

// OpCount returns the number of mutating operations so far, which is also the sequence number of
// the next one.
func (f *FS) OpCount() int {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.opCount
}

// Ops returns the mutating operations so far, oldest first. Without Record, the oldest are dropped
// when there are very many. With WithoutCrashTracking, none are kept.
func (f *FS) Ops() []Op {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return slices.Clone(f.ops)
}

// SetSizeBytesMax sets the capacity of the disk; 0 means no limit. Existing data is kept even if it
// exceeds the new capacity.
func (f *FS) SetSizeBytesMax(n int64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.sizeBytesMax = n
}

// UsedBytes returns the total size of all files.
func (f *FS) UsedBytes() int64 {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.disk.usedBytes
}

// execute assigns op its sequence number, applies it to the disk and appends it to f.ops. It fails
// if the power has been cut, which includes the operation chosen with DieAtOp. That operation is
// not applied, but kept in f.inFlight, so that AfterCrash can decide how much of it survives.
func (f *FS) execute(op Op) error {
	op.Seq = f.opCount
	if f.inFlight == nil && op.Seq == f.dieAt {
		f.inFlight = &op
		if f.onPowerCut != nil {
			f.onPowerCut()
		}
	}
	if f.inFlight != nil {
		return &fs.PathError{Op: op.Kind.String(), Path: op.Name, Err: ErrPowerCut}
	}
	f.opCount++
	f.disk.apply(&op)
	f.appendToOps(op)
	return nil
}

// appendToOps adds op to f.ops. Only a recording needs the data of writes and the complete list;
// see Ops.
func (f *FS) appendToOps(op Op) {
	if f.isRecording {
		f.ops = append(f.ops, op)
		return
	}
	if f.crashesDisabled {
		return
	}
	op.data = nil
	f.ops = append(f.ops, op)
	if len(f.ops) > opsKeptMax {
		f.ops = slices.Clone(f.ops[len(f.ops)/2:])
	}
}

// Open implements vfs.FS.
func (f *FS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err := f.openNode(name, mode)
	if err != nil {
		return nil, pathError("open", name, err)
	}
	n.handles++
	return &file{fs: f, node: n, mode: mode}, nil
}

func (f *FS) openNode(name string, mode vfs.Mode) (*node, error) {
	const creating = vfs.Write | vfs.Create
	n, err := f.find(name)
	switch {
	case err == nil && n.isDir:
		return nil, fmt.Errorf("%w: %w", errIsDirectory, fs.ErrInvalid)
	case err == nil && mode&vfs.Exclusive != 0:
		return nil, fs.ErrExist
	case err == nil || mode&creating != creating:
		return n, err
	}
	return f.create(name)
}

func (f *FS) create(name string) (*node, error) {
	dir, err := f.find(path.Dir(clean(name)))
	if err != nil {
		return nil, err
	}
	if !dir.isDir {
		return nil, errNotDirectory
	}
	id := f.disk.lastID + 1
	if err := f.execute(Op{Kind: Create, Name: clean(name), node: id, dir: dir.id, entry: path.Base(clean(name))}); err != nil {
		return nil, err
	}
	return f.disk.nodes[id], nil
}

// MkdirAll creates dir and its missing parents. Each directory that it creates counts as one
// operation.
func (f *FS) MkdirAll(dir string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	current, name := f.disk.root, ""
	for _, part := range splitPath(dir) {
		name = path.Join(name, part)
		if current.entries[part] == nil {
			op := Op{Kind: Mkdir, Name: name, node: f.disk.lastID + 1, dir: current.id, entry: part}
			if err := f.execute(op); err != nil {
				return err
			}
		}
		current = current.entries[part]
		if !current.isDir {
			return pathError("mkdir", name, fmt.Errorf("%w: %w", errNotDirectory, fs.ErrExist))
		}
	}
	return nil
}

// Remove implements vfs.FS.
func (f *FS) Remove(name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err := f.find(name)
	if err != nil {
		return pathError("remove", name, err)
	}
	return f.remove(n)
}

func (f *FS) remove(n *node) error {
	name := n.path()
	if n == f.disk.root {
		return pathError("remove", name, fs.ErrInvalid)
	}
	if len(n.entries) > 0 {
		return pathError("remove", name, errNotEmpty)
	}
	err := f.execute(Op{Kind: Remove, Name: name, node: n.id, dir: n.parent.id, entry: n.name})
	f.releaseIfUnreachable(n)
	return err
}

// RemoveAll removes name and everything below it, depth first and in name order.
func (f *FS) RemoveAll(name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err := f.find(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return pathError("remove", name, err)
	}
	return f.removeTree(n)
}

func (f *FS) removeTree(n *node) error {
	for _, child := range slices.Sorted(maps.Keys(n.entries)) {
		if err := f.removeTree(n.entries[child]); err != nil {
			return err
		}
	}
	return f.remove(n)
}

// releaseIfUnreachable frees a node that is neither linked nor open. A recording has its own nodes,
// so it can still replay operations on the file.
func (f *FS) releaseIfUnreachable(n *node) {
	if n.parent == nil && n.handles == 0 && n != f.disk.root {
		delete(f.disk.nodes, n.id)
	}
}

// Rename implements vfs.FS.
func (f *FS) Rename(oldName, newName string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err := f.find(oldName)
	if err != nil {
		return pathError("rename", oldName, err)
	}
	to, err := f.find(path.Dir(clean(newName)))
	if err != nil {
		return pathError("rename", newName, err)
	}
	entry := path.Base(clean(newName))
	replaced := to.entries[entry]
	if replaced == n {
		return nil
	}
	if err := checkRename(n, to, replaced); err != nil {
		return pathError("rename", newName, err)
	}
	err = f.execute(Op{
		Kind: Rename, Name: n.path(), NewName: clean(newName),
		node: n.id, dir: n.parent.id, entry: n.name, newDir: to.id, newEntry: entry,
	})
	if replaced != nil {
		f.releaseIfUnreachable(replaced)
	}
	return err
}

// checkRename returns an error if the moved node cannot be renamed into toDir. The replaced node is
// nil if the new name is unused. A rename can replace an existing node only if both nodes are
// files.
func checkRename(moved, toDir, replaced *node) error {
	if !toDir.isDir {
		return errNotDirectory
	}
	for dir := toDir; dir != nil; dir = dir.parent {
		if dir == moved {
			return fmt.Errorf("into itself: %w", fs.ErrInvalid)
		}
	}
	if replaced == nil {
		return nil
	}
	if replaced.isDir || moved.isDir {
		return fs.ErrExist
	}
	return nil
}

// List implements vfs.FS.
func (f *FS) List(dir string) ([]string, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	n, err := f.find(dir)
	if err == nil && !n.isDir {
		err = errNotDirectory
	}
	if err != nil {
		return nil, pathError("list", dir, err)
	}
	return slices.Sorted(maps.Keys(n.entries)), nil
}

// Stat implements vfs.FS.
func (f *FS) Stat(name string) (vfs.Info, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	n, err := f.find(name)
	if err != nil {
		return vfs.Info{}, pathError("stat", name, err)
	}
	return vfs.Info{SizeBytes: n.size, IsDir: n.isDir}, nil
}

// SyncDir implements vfs.FS.
func (f *FS) SyncDir(dir string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err := f.find(dir)
	if err == nil && !n.isDir {
		err = errNotDirectory
	}
	if err != nil {
		return pathError("sync", dir, err)
	}
	return f.execute(Op{Kind: SyncDir, Name: n.path(), dir: n.id})
}

// Lock implements vfs.FS.
func (f *FS) Lock(name string) (io.Closer, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	n, err := f.openNode(name, vfs.Write|vfs.Create)
	if err != nil {
		return nil, pathError("lock", name, err)
	}
	if n.locked {
		return nil, &vfs.LockedError{Name: name}
	}
	if err := f.execute(Op{Kind: Lock, Name: n.path(), node: n.id}); err != nil {
		return nil, err
	}
	n.locked = true
	n.handles++
	return &lock{fs: f, node: n}, nil
}

type lock struct {
	fs   *FS
	node *node
	once sync.Once
}

// Close releases the lock. It may be called more than once.
func (l *lock) Close() error {
	l.once.Do(func() {
		l.fs.mu.Lock()
		defer l.fs.mu.Unlock()
		l.node.locked = false
		l.node.handles--
		l.fs.releaseIfUnreachable(l.node)
	})
	return nil
}

func (f *FS) find(name string) (*node, error) {
	current := f.disk.root
	for _, part := range splitPath(name) {
		if !current.isDir {
			return nil, errNotDirectory
		}
		if current = current.entries[part]; current == nil {
			return nil, fs.ErrNotExist
		}
	}
	return current, nil
}

// clean returns the path of name from the root, without a leading slash.
func clean(name string) string {
	return strings.TrimPrefix(path.Clean("/"+name), "/")
}

func splitPath(name string) []string {
	name = clean(name)
	if name == "" {
		return nil
	}
	return strings.Split(name, "/")
}

func pathError(verb, name string, err error) error {
	return &fs.PathError{Op: verb, Path: name, Err: err}
}

// freeBytes returns the free space on the disk. It is negative if the capacity was lowered below
// the space in use.
func (f *FS) freeBytes() int64 {
	if f.sizeBytesMax == 0 {
		return math.MaxInt64
	}
	return f.sizeBytesMax - f.disk.usedBytes
}
