package model_test

import (
	"log/slog"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/storage"
)

const (
	databaseID    = "0123456789012345678901"
	recordingFile = "db1/recordings/first.rec"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// truncate shortens a diff for a failure message, because documents may be long.
func truncate(s string) string {
	const bytesMax = 4000
	if len(s) <= bytesMax {
		return s
	}
	return s[:bytesMax] + "…"
}

// envUint returns the number in an environment variable, or fallback if it holds none.
func envUint(variable string, fallback uint64) uint64 {
	if n, err := strconv.ParseUint(os.Getenv(variable), 10, 64); err == nil {
		return n
	}
	return fallback
}

// smallOptions returns deterministic options with small journals, so that a short history fills
// several of them. Pages are flushed only on request.
func smallOptions(fsys vfs.FS) database.Options {
	return database.Options{
		Name: "db1", Dir: "db1", FS: fsys, NodeTag: "A", DatabaseID: databaseID,
		Now:  func() time.Time { return time.Unix(1_700_000_000, 0).UTC() },
		Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler),
		Storage: database.StorageOptions{
			JournalBytesMin: 8 << 10, JournalBytesMax: 64 << 10, CompressAboveBytes: 2 << 10, ManualFlush: true,
		},
	}
}

// countAckedAndStarted returns how many commands were acknowledged before disk operation op, and
// how many had started. For each command, ackedAt and startedAt hold the number of disk operations
// that had happened when it was acknowledged and when it started.
func countAckedAndStarted(ackedAt, startedAt []int, op int) (numAcked, numStarted int) {
	for i := range ackedAt {
		if ackedAt[i] <= op {
			numAcked = i + 1
		}
		if startedAt[i] <= op {
			numStarted = i + 1
		}
	}
	return numAcked, max(numAcked, numStarted)
}

// modelAttachment is an attachment in the model.
type modelAttachment struct{ name, contentType, content string }

// mustRapid is like must, but also accepts a *rapid.T.
func mustRapid(t rapid.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// blocker is a command that stops in the middle of its group commit until release is closed, so
// that a test can fill the database's write queue. It closes started when it begins to wait.
type blocker struct {
	once             sync.Once
	started, release chan struct{}
}

func newBlocker() *blocker {
	return &blocker{started: make(chan struct{}), release: make(chan struct{})}
}

func (b *blocker) Run(*storage.WriteTx, *bundle.Store) error {
	b.once.Do(func() { close(b.started) })
	<-b.release
	return nil
}

func (b *blocker) SizeBytes() int { return 0 }

func (b *blocker) Traits() database.Traits { return database.Ordinary }

func readRecording(t *testing.T, disk vfs.FS) []byte {
	t.Helper()
	b, err := vfs.ReadFile(disk, recordingFile)
	must(t, err)
	return b
}

// patchCommand returns a patch with the script source. The optional args[0] is the JSON of its
// arguments.
func patchCommand(id, source string, args ...string) *database.Patch {
	c := &database.Patch{In: patch.Request{ID: id, Change: patch.Change{Script: source}}}
	if len(args) > 0 {
		doc, err := jsondoc.Parse([]byte(args[0]))
		if err != nil {
			panic(err)
		}
		c.In.Change.Args = doc
	}
	return c
}

func putCommand(id, text string, expected docstore.Expected) *database.Put {
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		panic(err)
	}
	return &database.Put{In: docstore.Put{ID: id, Expected: expected, Data: doc}}
}
