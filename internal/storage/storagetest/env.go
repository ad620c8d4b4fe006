package storagetest

import (
	"errors"
	"math/rand/v2"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
)

// Env wraps an environment for tests of the data stored in it. Unlike with Open, nothing happens
// when the test ends: the test itself closes, reopens and checks the environment.
type Env struct {
	*storage.Env
	Options storage.Options // the options with which it was opened
}

// InMemory returns options with production sizes, on a new in-memory disk. The clock is frozen, and
// nothing runs in the background.
func InMemory() storage.Options {
	return variant(storage.Options{
		FS: memfs.New(memfs.WithoutCrashTracking()), Dir: Dir, ManualFlush: true,
		Now: func() time.Time { return time.Unix(1e9, 0) },
	})
}

// NewEnv opens an environment with the InMemory options. The test must close it.
func NewEnv(t rapid.TB) *Env {
	t.Helper()
	return NewEnvWith(t, InMemory())
}

// NewEnvWith is like NewEnv, with the given options. If opts.Rand is nil, every opening uses the
// same random seed.
func NewEnvWith(t rapid.TB, opts storage.Options) *Env {
	t.Helper()
	e := &Env{Options: opts}
	e.open(t)
	return e
}

func (e *Env) open(t rapid.TB) {
	t.Helper()
	opts := e.Options
	if opts.Rand == nil {
		opts.Rand = rand.New(rand.NewPCG(1, 2))
	}
	var err error
	if e.Env, err = storage.Open(opts); err != nil {
		t.Fatal(err)
	}
}

// MustClose closes the environment, and fails the test on error.
func (e *Env) MustClose(t rapid.TB) {
	t.Helper()
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
}

// Reopen closes the environment and opens it again.
func (e *Env) Reopen(t rapid.TB) {
	t.Helper()
	e.MustClose(t)
	e.open(t)
}

// MustUpdate runs fn in a write transaction and commits it. It fails the test on error.
func (e *Env) MustUpdate(t rapid.TB, fn func(tx *storage.WriteTx) error) {
	t.Helper()
	if err := e.Update(fn); err != nil {
		t.Fatal(err)
	}
}

// MustRollBack runs fn in a write transaction and rolls it back.
func (e *Env) MustRollBack(t rapid.TB, fn func(tx *storage.WriteTx)) {
	t.Helper()
	errRollBack := errors.New("rolled back by the test")
	if err := e.Update(func(tx *storage.WriteTx) error { fn(tx); return errRollBack }); !errors.Is(err, errRollBack) {
		t.Fatal(err)
	}
}

// MustView runs fn in a read transaction.
func (e *Env) MustView(t rapid.TB, fn func(tx storage.Tx)) {
	t.Helper()
	if err := e.View(func(tx *storage.ReadTx) error { fn(tx); return nil }); err != nil {
		t.Fatal(err)
	}
}
