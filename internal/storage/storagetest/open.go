package storagetest

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/errorfs"
	"github.com/rookerydb/rookery/internal/storage"
)

// Dir is the directory in which Open creates the environment.
const Dir = "env"

// Options returns options with sizes so small that a short test exercises journal rotation and
// recycling, file growth, flushes and syncs. The clock is frozen, the ID of a new environment comes
// from a fixed seed, and nothing runs in the background.
func Options(fs vfs.FS) storage.Options {
	return variant(storage.Options{
		FS: fs, Dir: Dir,
		Now:             func() time.Time { return time.Unix(1_700_000_000, 0).UTC() },
		Rand:            rand.New(rand.NewPCG(1, 2)),
		JournalBytesMin: 8 << 10, JournalBytesMax: 64 << 10, CompressAboveBytes: 2 << 10,
		ManualFlush: true,
	})
}

// Open opens an environment with the options that Options(fs) returns. When the test ends, it
// closes the environment, after running Check on it unless the environment has failed (see
// storage.Env.Failed).
func Open(t testing.TB, fs vfs.FS) *storage.Env {
	t.Helper()
	return OpenWith(t, Options(fs))
}

// OpenWith is like Open, with the given options.
func OpenWith(t testing.TB, opts storage.Options) *storage.Env {
	t.Helper()
	env, err := storage.Open(opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if env.Failed() == nil {
			Check(t, env)
		}
		if err := env.Close(); err != nil && env.Failed() == nil {
			t.Errorf("close: %v", err)
		}
	})
	return env
}

// Check reports every problem in the latest committed state as a test error. It does nothing if it
// cannot begin a read transaction, as when the environment is closed.
func Check(t testing.TB, env *storage.Env) {
	t.Helper()
	tx, err := env.Read()
	if err != nil {
		return
	}
	defer tx.Close()
	for problem := range storage.Check(tx) {
		t.Errorf("check: %v", problem)
	}
}

// IsJournalWrite reports whether op writes to a journal.
func IsJournalWrite(op errorfs.Op) bool {
	return op.HasKind(errorfs.WriteAt) && strings.HasSuffix(op.Name, ".journal")
}
