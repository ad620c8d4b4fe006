package restore_test

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// takeSnapshot backs up env in parts of partPages pages, as a full backup if parent is nil.
// beforeTail runs after the pages are copied and before the log tail is copied.
func takeSnapshot(t testing.TB, env *storage.Env, target objstore.Target, parent *archive.Manifest, partPages int, beforeTail func()) *archive.Manifest {
	t.Helper()
	export, err := env.Export()
	must(t, err)
	defer export.Close()
	archived := &archive.Environment{Identity: env.Identity(), Header: export.Header(), Start: export.Start(), End: export.Start()}
	manifest := &archive.Manifest{
		Kind: archive.Snapshot, DatabaseID: "id", Database: "Shop", Node: "A", Timeline: "t", Time: time.Now(), Documents: archived,
	}
	if manifest.StartChain(manifest.Time, nil); parent != nil {
		manifest.ExtendChain(parent, manifest.Time, nil)
		archived.Since = parent.Documents.Start.Tx
	}
	parts, log := archive.NewPartWriter(archive.Packing{}), archive.NewLogWriter(archive.Packing{})
	for buf, more := make([]byte, archive.FrameBytes), true; more; {
		no, pages, err := export.Next(archived.Since, buf)
		if more = !errors.Is(err, io.EOF); more {
			must(t, err)
		}
		if len(pages) > 0 {
			must(t, parts.Add(no, pages))
		}
		if parts.Pages() >= partPages || !more && parts.Pages() > 0 {
			p, b := parts.Finish()
			p.Name = manifest.PartName(p)
			must(t, archive.PutBytes(t.Context(), target, p.Object, b, time.Time{}))
			archived.Parts = append(archived.Parts, p)
		}
	}
	beforeTail()
	for r, err := range export.Tail() {
		must(t, errors.Join(err, log.Add(r)))
		archived.End = r.LogPoint
	}
	if log.Bytes() > 0 {
		f, b := log.Finish()
		f.Name = manifest.TailName(f)
		must(t, archive.PutBytes(t.Context(), target, f.Object, b, time.Time{}))
		archived.Tail = append(archived.Tail, f)
	}
	must(t, manifest.Put(t.Context(), target, nil))
	return manifest
}

func findNewest(t testing.TB, target objstore.Target) plan.RestorePath {
	t.Helper()
	c, err := archive.List(t.Context(), target, nil)
	must(t, err)
	p, err := plan.Find(c, plan.Request{})
	must(t, err)
	return p
}

// newChain returns a database, a target with a full and an incremental snapshot of it, and the path
// to its current state.
func newChain(t *testing.T) (*database.DB, *targettest.Memory, plan.RestorePath) {
	t.Helper()
	db, rng, target := backuptest.Open(t, memfs.New(), "Shop"), rand.New(rand.NewPCG(1, 2)), targettest.New()
	change := func() { backuptest.Change(t, db, rng, 10) }
	change()
	full := takeSnapshot(t, db.Env(), target, nil, 8, change)
	takeSnapshot(t, db.Env(), target, full, 8, change)
	return db, target, findNewest(t, target)
}

func wantNoDatabase(t *testing.T, disk vfs.FS) {
	t.Helper()
	if _, err := disk.Stat("copy/" + storage.DataFileName); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Stat(data file) after a failed restore = %v, want ErrNotExist", err)
	}
}

func TestFiles_RestoresTheDatabase(t *testing.T) {
	db, target, p := newChain(t)
	disk := memfs.New()
	var last restore.Progress
	files := restore.Copy{Target: target, FS: disk, Dir: "copy", Progress: func(p restore.Progress) { last = p }}
	result, err := files.Run(t.Context(), p)
	must(t, err)
	if result.Point.Tx != p.Point.Tx || last != result.Progress || last.Files != len(p.Objects()) || last.Bytes != last.TotalBytes {
		t.Errorf("result %+v, last progress %+v, want the point %v, and all bytes of %d files counted as read in both", result, last, p.Point, len(p.Objects()))
	}
	restored := backuptest.Open(t, disk.AfterCrash(memfs.SyncedOnly, 0), "Shop", func(o *database.Options) { o.Dir = "copy" })
	backuptest.Equal(t, backuptest.ExactDigest(t, restored), backuptest.ExactDigest(t, db))
}

func TestFiles_NamesTheDamagedFile(t *testing.T) {
	_, intact, p := newChain(t)
	for i, o := range p.Objects() {
		target, disk := intact.Clone(), memfs.New(memfs.WithoutCrashTracking())
		switch b := append([]byte(nil), target.File(o.Name)...); i % 3 {
		case 0:
			b[len(b)/2] ^= 1
			target.SetFile(o.Name, b)
		case 1:
			target.SetFile(o.Name, b[:len(b)-1])
		default:
			must(t, target.Remove(t.Context(), o.Name))
		}
		files := restore.Copy{Target: target, FS: disk, Dir: "copy"}
		_, err := files.Run(t.Context(), p)
		if damaged, ok := errors.AsType[*archive.DamagedError](err); !ok || damaged.Name != o.Name {
			t.Errorf("damage %d (0 = flipped bit, 1 = truncated, 2 = deleted) in %s: Run() = %v, want a DamagedError for that file", i%3, o.Name, err)
		}
		wantNoDatabase(t, disk)
	}
}

func TestFiles_StopsWhenCanceled(t *testing.T) {
	_, target, p := newChain(t)
	disk := memfs.New(memfs.WithoutCrashTracking())
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	files := restore.Copy{Target: target, FS: disk, Dir: "copy", Progress: func(restore.Progress) { cancel() }}
	if _, err := files.Run(ctx, p); !errors.Is(err, context.Canceled) {
		t.Errorf("Run() = %v, want context.Canceled", err)
	}
	wantNoDatabase(t, disk)
}

func TestFiles_RejectsNewerFormatBeforeWriting(t *testing.T) {
	_, _, p := newChain(t)
	p.Documents.Identity.Format = storage.FormatVersion + 1
	disk := memfs.New()
	files := restore.Copy{FS: disk, Dir: "copy"}
	if _, err := files.Run(t.Context(), p); !errors.As(err, new(*storage.NewerFormatError)) || len(disk.Files()) > 0 {
		t.Errorf("Run() = %v and wrote %v, want a NewerFormatError and no files", err, disk.Files())
	}
}
