package errorfs

import (
	"errors"
	"io"
	"sync"

	"github.com/rookerydb/rookery/internal/base/vfs"
)

// FS is a vfs.FS that wraps another one, and fails operations according to a Rule.
type FS struct {
	inner vfs.FS

	mu            sync.Mutex // guards the fields below
	rule          Rule
	opCount       int
	opCountByKind [kindCount]int
}

// New returns an FS that wraps inner. It injects no errors until Fail is called.
func New(inner vfs.FS) *FS { return &FS{inner: inner} }

// Fail replaces the current rule. A nil rule injects no errors. The numbering of Op.Seq is not
// reset.
func (f *FS) Fail(rule Rule) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rule = rule
}

// OpCount returns the number of operations of the given kinds so far, including failed ones. With
// no kinds, it counts all operations.
func (f *FS) OpCount(kinds ...Kind) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(kinds) == 0 {
		return f.opCount
	}
	n := 0
	for _, kind := range kinds {
		n += f.opCountByKind[kind]
	}
	return n
}

// begin assigns op its sequence number and returns the error to inject, if any. It blocks if the
// rule returns a *WaitError.
func (f *FS) begin(op Op) error {
	err := f.applyRule(op)
	if wait, ok := errors.AsType[*WaitError](err); ok {
		return <-wait.Until
	}
	return err
}

func (f *FS) applyRule(op Op) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	op.Seq = f.opCount
	f.opCount++
	f.opCountByKind[op.Kind]++
	if f.rule == nil {
		return nil
	}
	return f.rule(op)
}

// beginAtomic is like begin, for operations that cannot be partly done. If the rule returns a
// *PartialError, the whole operation fails with that error's Err.
func (f *FS) beginAtomic(op Op) error {
	err := f.begin(op)
	if partial, ok := errors.AsType[*PartialError](err); ok {
		return partial.Err
	}
	return err
}

// Open implements vfs.FS.
func (f *FS) Open(name string, mode vfs.Mode) (vfs.File, error) {
	if err := f.beginAtomic(Op{Kind: Open, Name: name}); err != nil {
		return nil, err
	}
	inner, err := f.inner.Open(name, mode)
	if err != nil {
		return nil, err
	}
	return &file{fs: f, inner: inner, name: name}, nil
}

// MkdirAll implements vfs.FS.
func (f *FS) MkdirAll(dir string) error {
	if err := f.beginAtomic(Op{Kind: MkdirAll, Name: dir}); err != nil {
		return err
	}
	return f.inner.MkdirAll(dir)
}

// Remove implements vfs.FS.
func (f *FS) Remove(name string) error {
	if err := f.beginAtomic(Op{Kind: Remove, Name: name}); err != nil {
		return err
	}
	return f.inner.Remove(name)
}

// RemoveAll implements vfs.FS.
func (f *FS) RemoveAll(name string) error {
	if err := f.beginAtomic(Op{Kind: RemoveAll, Name: name}); err != nil {
		return err
	}
	return f.inner.RemoveAll(name)
}

// Rename implements vfs.FS.
func (f *FS) Rename(oldName, newName string) error {
	if err := f.beginAtomic(Op{Kind: Rename, Name: oldName, NewName: newName}); err != nil {
		return err
	}
	return f.inner.Rename(oldName, newName)
}

// List implements vfs.FS.
func (f *FS) List(dir string) ([]string, error) {
	if err := f.beginAtomic(Op{Kind: List, Name: dir}); err != nil {
		return nil, err
	}
	return f.inner.List(dir)
}

// Stat implements vfs.FS.
func (f *FS) Stat(name string) (vfs.Info, error) {
	if err := f.beginAtomic(Op{Kind: Stat, Name: name}); err != nil {
		return vfs.Info{}, err
	}
	return f.inner.Stat(name)
}

// SyncDir implements vfs.FS.
func (f *FS) SyncDir(dir string) error {
	if err := f.beginAtomic(Op{Kind: SyncDir, Name: dir}); err != nil {
		return err
	}
	return f.inner.SyncDir(dir)
}

// Lock implements vfs.FS.
func (f *FS) Lock(name string) (io.Closer, error) {
	if err := f.beginAtomic(Op{Kind: Lock, Name: name}); err != nil {
		return nil, err
	}
	return f.inner.Lock(name)
}
