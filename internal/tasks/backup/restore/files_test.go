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
func snapshot(t testing.TB, env *storage.Env, to objstore.Target, parent *archive.Manifest, partPages int, meanwhile func()) *archive.Manifest {
	t.Helper()
	x, err := env.Export()
	must(t, err)
	defer x.Close()
	e := &archive.Environment{Identity: env.Identity(), Header: x.Header(), Start: x.Start(), End: x.Start()}
	m := &archive.Manifest{
		Kind: archive.Snapshot, Owner: archive.Owner{DatabaseID: "id"}, Database: "Shop", Node: "A", Timeline: "t", Time: time.Now(), Documents: e,
	}
	if m.StartChain(m.Time, nil); parent != nil {
		m.Follow(parent, m.Time, nil)
		e.Since = parent.Documents.Start.Tx
	}
	parts, log := archive.NewPartWriter(archive.Packing{}), archive.NewLogWriter(archive.Packing{})
	for buf, more := make([]byte, archive.FrameBytes), true; more; {
		no, pages, err := x.Next(e.Since, buf)
		if more = !errors.Is(err, io.EOF); more {
			must(t, err)
		}
		if len(pages) > 0 {
			must(t, parts.Add(no, pages))
		}
		if parts.Pages() >= partPages || !more && parts.Pages() > 0 {
			p, b := parts.Finish()
			p.Name = m.PartName(p)
			must(t, archive.PutBytes(t.Context(), to, p.Object, b, time.Time{}))
			e.Parts = append(e.Parts, p)
		}
	}
	meanwhile()
	for r, err := range x.Tail() {
		must(t, errors.Join(err, log.Add(r)))
		e.End = r.LogPoint
	}
	if log.Bytes() > 0 {
		f, b := log.Finish()
		f.Name = m.TailName(f)
		must(t, archive.PutBytes(t.Context(), to, f.Object, b, time.Time{}))
		e.Tail = append(e.Tail, f)
	}
	must(t, m.Put(t.Context(), to, nil))
	return m
}

func newest(t testing.TB, from objstore.Target) plan.Path {
	t.Helper()
	c, err := archive.List(t.Context(), from, nil)
	must(t, err)
	p, err := plan.Find(c, plan.Request{})
	must(t, err)
	return p
}

// newChain returns a database, a target with a full and an incremental snapshot of it, and the path
// to its current state.
func chain(t *testing.T) (*database.DB, *targettest.Memory, plan.Path) {
	t.Helper()
	db, rng, to := backuptest.Open(t, memfs.New(), "Shop"), rand.New(rand.NewPCG(1, 2)), targettest.New()
	change := func() { backuptest.Change(t, db, rng, 10) }
	change()
	full := snapshot(t, db.Env(), to, nil, 8, change)
	snapshot(t, db.Env(), to, full, 8, change)
	return db, to, newest(t, to)
}

func wantNoDatabase(t *testing.T, disk vfs.FS) {
	t.Helper()
	if _, err := disk.Stat("copy/" + storage.DataFileName); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("Stat(data file) after a failed restore = %v, want ErrNotExist", err)
	}
}

func TestFiles_RestoresTheDatabase(t *testing.T) {
	db, from, p := chain(t)
	disk := memfs.New()
	var last restore.Progress
	result, err := restore.Files(t.Context(), from, p, nil, disk, "copy", func(p restore.Progress) { last = p })
	must(t, err)
	if result.Point.Tx != p.Point.Tx || last != result.Progress || last.Files != len(p.Objects()) || last.Bytes != last.TotalBytes {
		t.Errorf("result %+v, last progress %+v, want %v in %d files", result, last, p.Point, len(p.Objects()))
	}
	restored := backuptest.Open(t, disk.AfterCrash(memfs.SyncedOnly, 0), "Shop", func(o *database.Options) { o.Dir = "copy" })
	backuptest.Equal(t, backuptest.ExactDigest(t, restored), backuptest.ExactDigest(t, db))
}

func TestFiles_NamesTheDamagedFile(t *testing.T) {
	_, intact, p := chain(t)
	for i, o := range p.Objects() {
		from, disk := intact.Clone(), memfs.New(memfs.WithoutCrashes())
		switch b := append([]byte(nil), from.File(o.Name)...); i % 3 {
		case 0:
			b[len(b)/2] ^= 1
			from.SetFile(o.Name, b)
		case 1:
			from.SetFile(o.Name, b[:len(b)-1])
		default:
			must(t, from.Remove(t.Context(), o.Name))
		}
		_, err := restore.Files(t.Context(), from, p, nil, disk, "copy", nil)
		if damaged, ok := errors.AsType[*archive.DamagedError](err); !ok || damaged.Name != o.Name {
			t.Errorf("damage of kind %d in %s: Files() = %v, want a DamagedError for that file", i%3, o.Name, err)
		}
		wantNoDatabase(t, disk)
	}
}

func TestFiles_StopsWhenCanceled(t *testing.T) {
	_, from, p := chain(t)
	disk := memfs.New(memfs.WithoutCrashes())
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if _, err := restore.Files(ctx, from, p, nil, disk, "copy", func(restore.Progress) { cancel() }); !errors.Is(err, context.Canceled) {
		t.Errorf("Files() = %v, want context.Canceled", err)
	}
	wantNoDatabase(t, disk)
}

func TestFiles_RejectsNewerFormatBeforeWriting(t *testing.T) {
	_, _, p := chain(t)
	p.Documents.Identity.Format = storage.FormatVersion + 1
	disk := memfs.New()
	if _, err := restore.Files(t.Context(), nil, p, nil, disk, "copy", nil); !errors.As(err, new(*storage.NewerFormatError)) || len(disk.Files()) > 0 {
		t.Errorf("Files() = %v and wrote %v, want a NewerFormatError and no files", err, disk.Files())
	}
}
