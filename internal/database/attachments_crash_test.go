package database_test

import (
	"context"
	"crypto/sha256"
	"io"
	"math/rand/v2"
	"runtime"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/blob"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// After a power cut during an upload, the attachment is either complete or, once the cleaner has
// run, leaves no data behind. An acknowledged attachment is always complete. The content has 9
// chunks, so that two parts of 4 chunks are written in advance, and the last chunk with the
// attachment.
func TestUpload_SurvivesPowerCut(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	disk := memfs.New(memfs.Record())
	db, err := database.Open(smallOptions(disk))
	must(t, err)
	ctx := context.Background()
	must(t, db.Do(ctx, &database.Put{In: docstore.Put{ID: "a", Data: mustDoc(t, `{}`)}}))
	content := strings.Repeat("0123456789abcdef", 9*bundle.ChunkBytes/16)
	firstOp := disk.OpCount()
	uploads := db.NewUploads()
	c, err := uploads.Read(ctx, strings.NewReader(content))
	must(t, err)
	must(t, db.Do(ctx, &database.PutAttachment{In: bundle.PutAttachment{DocumentID: "a", Name: "x", Content: c}}))
	ackedOp := disk.OpCount()
	uploads.Close()
	must(t, db.Close())

	for op := firstOp; op <= ackedOp; op++ {
		for _, mode := range []memfs.CrashMode{memfs.SyncedOnly, memfs.AllWritten, memfs.Torn} {
			wantCompleteOrAbsent(t, disk.CrashAt(op, mode, uint64(op)), content, op == ackedOp)
		}
	}
}

// yieldingSource is a random source that yields the CPU. Open draws random numbers while it
// initializes the database, so a goroutine that Open starts too early, such as the cleaner's, gets
// to run on an incomplete database.
type yieldingSource struct{ rand.Source }

func (s yieldingSource) Uint64() uint64 {
	for range 100 {
		runtime.Gosched()
	}
	return s.Source.Uint64()
}

// wantCompleteOrAbsent opens the database in the given file system and waits for its cleaner. It
// checks that attachment x of document a either has the given content, or is missing and has left
// no rows in the table of chunks. If acked is true, the put was acknowledged, and the attachment
// must exist.
func wantCompleteOrAbsent(t *testing.T, disk *memfs.FS, content string, acked bool) {
	t.Helper()
	o := smallOptions(disk)
	o.Rand = rand.New(yieldingSource{rand.NewPCG(1, 2)})
	db, err := database.Open(o)
	must(t, err)
	defer func() { must(t, db.Close()) }()
	db.WaitCleaned()
	exists := false
	must(t, db.View(func(tx *storage.ReadTx) error {
		for problem := range db.Store().Check(tx) {
			t.Errorf("check: %v", problem)
		}
		_, exists, err = db.Store().Attachment(tx, "a", "x")
		chunks, _ := tx.Sections("blob-chunks")
		if remaining := db.Store().Blobs().Stats(tx).Unreferenced; remaining != 0 || !exists && chunks.State().Rows != 0 {
			t.Errorf("%d unreferenced streams and %d chunks remain after the cleanup; want no such streams, and chunks only if the attachment exists", remaining, chunks.State().Rows)
		}
		return err
	}))
	if acked && !exists {
		t.Error("an acknowledged attachment is lost")
	}
	if !exists {
		return
	}
	r, err := db.OpenContent(sha256.Sum256([]byte(content)))
	must(t, err)
	defer r.Close()
	if got, err := io.ReadAll(r); err != nil || string(got) != content {
		t.Errorf("ReadAll = %d bytes, %v, want the complete content", len(got), err)
	}
}

// A reader can read a blob to its end even if its last attachment is deleted meanwhile. The content
// is removed afterwards.
func TestContent_StaysWhileItIsRead(t *testing.T) {
	t.Parallel()
	db, err := database.Open(smallOptions(memfs.New(memfs.WithoutCrashTracking())))
	must(t, err)
	defer func() { must(t, db.Close()) }()
	ctx := context.Background()
	must(t, db.Do(ctx, &database.Put{In: docstore.Put{ID: "a", Data: mustDoc(t, `{}`)}}))
	content := strings.Repeat("x", 2*bundle.ChunkBytes+5)
	uploads := db.NewUploads()
	defer uploads.Close()
	c, err := uploads.Read(ctx, strings.NewReader(content))
	must(t, err)
	must(t, db.Do(ctx, &database.PutAttachment{In: bundle.PutAttachment{DocumentID: "a", Name: "x", Content: c}}))
	r, err := db.OpenContent(c.Hash)
	must(t, err)
	must(t, db.Do(ctx, &database.Delete{ID: "a"}))
	db.WaitCleaned()
	if got, err := io.ReadAll(r); err != nil || string(got) != content {
		t.Errorf("ReadAll = %d bytes, %v, want the complete content", len(got), err)
	}
	r.Close()
	db.WaitCleaned()
	must(t, db.View(func(tx *storage.ReadTx) error {
		if remaining := db.Store().Blobs().Stats(tx); remaining != (blob.Stats{}) {
			t.Errorf("blob stats after the cleanup = %+v, want zero", remaining)
		}
		return nil
	}))
}
