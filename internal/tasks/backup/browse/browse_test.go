package browse_test

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/browse"
	"github.com/rookerydb/rookery/internal/tasks/backup/plan"
	"github.com/rookerydb/rookery/internal/tasks/objstore/targettest"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// takeSnapshot backs up db in small parts, as a full backup if parent is nil. beforeTail runs after
// the pages are copied and before the log tail is copied.
func takeSnapshot(t *testing.T, db *database.DB, target *targettest.Memory, parent *archive.Manifest, beforeTail func()) *archive.Manifest {
	t.Helper()
	export, err := db.Env().Export()
	must(t, err)
	defer export.Close()
	env := &archive.Environment{Identity: db.Env().Identity(), Header: export.Header(), Start: export.Start(), End: export.Start()}
	manifest := &archive.Manifest{
		Kind: archive.Snapshot, DatabaseID: "id", Database: "Shop", Node: "A", Timeline: "t", Time: time.Now(), Documents: env,
	}
	if manifest.StartChain(manifest.Time, nil); parent != nil {
		manifest.ExtendChain(parent, manifest.Time, nil)
		env.Since = parent.Documents.Start.Tx
	}
	parts, log := archive.NewPartWriter(archive.Packing{}), archive.NewLogWriter(archive.Packing{})
	for buf, more := make([]byte, archive.FrameBytes), true; more; {
		no, pages, err := export.Next(env.Since, buf)
		if more = !errors.Is(err, io.EOF); more {
			must(t, err)
		}
		if len(pages) > 0 {
			must(t, parts.Add(no, pages))
		}
		if parts.Pages() >= 100 || !more && parts.Pages() > 0 {
			p, b := parts.Finish()
			p.Name = manifest.PartName(p)
			target.SetFile(p.Name, append([]byte(nil), b...))
			env.Parts = append(env.Parts, p)
		}
	}
	beforeTail()
	for r, err := range export.Tail() {
		must(t, errors.Join(err, log.Add(r)))
		env.End = r.LogPoint
	}
	if log.Bytes() > 0 {
		f, b := log.Finish()
		f.Name = manifest.TailName(f)
		target.SetFile(f.Name, b)
		env.Tail = append(env.Tail, f)
	}
	must(t, manifest.Put(t.Context(), target, nil))
	return manifest
}

// newestPointOptions returns the options that open the newest restore point of a target.
func newestPointOptions(t *testing.T, target *targettest.Memory, encryption *storage.Encryption) browse.Options {
	t.Helper()
	c, err := archive.List(t.Context(), target, nil)
	must(t, err)
	p, err := plan.Find(c, plan.Request{})
	must(t, err)
	o := browse.Options{Target: target, Path: p, Database: backuptest.Options(memfs.New(memfs.WithoutCrashTracking()), "scratch")}
	o.Database.Encryption = encryption
	return o
}

func openBackup(t *testing.T, o browse.Options) *browse.Backup {
	t.Helper()
	b, err := browse.Open(t.Context(), o)
	must(t, err)
	t.Cleanup(func() {
		if err := b.Close(); err != nil || o.Database.FS.(*memfs.FS).UsedBytes() > 0 {
			t.Errorf("Close() = %v, remaining files %q; want no error and no files", err, o.Database.FS.(*memfs.FS).Files())
		}
	})
	return b
}

// forEachSeed calls test for several random databases, half of them encrypted. Each database has a
// backup of its current state: a full and an incremental snapshot.
func forEachSeed(t *testing.T, test func(t *testing.T, db *database.DB, rng *rand.Rand, b *browse.Backup)) {
	t.Helper()
	for seed := range uint64(12) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			var encryption *storage.Encryption
			if seed%2 == 1 {
				encryption = storagetest.Encryption(crypt.PreferredAlgorithm(), 1)
			}
			db := backuptest.Open(t, memfs.New(memfs.WithoutCrashTracking()), "Shop", func(o *database.Options) { o.Encryption = encryption })
			rng, target := rand.New(rand.NewPCG(seed, 2)), targettest.New()
			change := func() { backuptest.Change(t, db, rng, 20) }
			backuptest.Fill(t, db, rng)
			takeSnapshot(t, db, target, takeSnapshot(t, db, target, nil, change), change)
			test(t, db, rng, openBackup(t, newestPointOptions(t, target, encryption)))
		})
		if testing.Short() {
			return
		}
	}
}

func TestOpen_MatchesOriginalDatabase(t *testing.T) {
	forEachSeed(t, func(t *testing.T, db *database.DB, _ *rand.Rand, b *browse.Backup) {
		t.Helper()
		backuptest.Equal(t, backuptest.ExactDigest(t, b.DB), backuptest.ExactDigest(t, db))
	})
}

// recoverableContents returns the data that Recover restores, for each document that the filter
// includes. The key of a document is its lower-case ID. The keys of attachments, counters and time
// series entries contain " of ", which no ID in these tests does.
func recoverableContents(t *testing.T, db *database.DB, include func(id string) bool) backuptest.Contents {
	t.Helper()
	c, store := backuptest.Contents{}, db.Store()
	digest := backuptest.Digest(t, db)
	must(t, db.View(func(tx *storage.ReadTx) error {
		for d, err := range store.Since(tx, 0, 0) {
			must(t, err)
			id := strings.ToLower(d.ID)
			if !include(id) || d.Collection == docpolicy.HiLoCollection {
				continue
			}
			c[id] = string(d.Data.Text())
			for key, text := range digest {
				if part, ok := strings.CutSuffix(key, " of "+d.ID); ok && !strings.Contains(part, " of revision") &&
					(strings.HasPrefix(part, "attachment") || strings.HasPrefix(part, "counter")) {
					c[strings.ToLower(key)] = text
				}
			}
			for r, err := range store.SeriesRecords(tx, id) {
				must(t, err)
				series, _, _, err := store.Series(tx, id, r.Name)
				must(t, err)
				for e, err := range series.Page(timeseries.InstantMin, timeseries.InstantMax, 0, -1) {
					must(t, err)
					text := fmt.Sprintf("%.6f %s", e.Values, e.Tag)
					// If an increment after the backup added more values to an entry, Recover
					// resets them to zero but cannot remove them. Ignore zeros for that reason.
					if timeseries.KindOf(r.Name) == timeseries.Incremental {
						text = strings.ReplaceAll(strings.ReplaceAll(fmt.Sprintf("%.6f", e.Values), "-0.000000", "0.000000"), " 0.000000", "")
					}
					c[fmt.Sprintf("entry %d of %s of %s", e.At, strings.ToLower(r.Name), id)] = text
				}
			}
		}
		return nil
	}))
	return c
}

func anyID(string) bool { return true }

// recoverAll recovers each collection, and sums the restored documents.
func recoverAll(t *testing.T, b *browse.Backup, into *database.DB, onlyMissing bool) (sum browse.Result) {
	t.Helper()
	var collections []docstore.CollectionStats
	must(t, b.View(func(tx *storage.ReadTx) (err error) { collections, err = b.Store().Collections(tx); return err }))
	for _, c := range collections {
		r, err := browse.Recover(t.Context(), b.DB, into, browse.Recovery{Collection: c.Name, OnlyMissing: onlyMissing})
		if must(t, err); r.Processed() != r.Total {
			t.Errorf("Recover(%s) = %+v, want all Total documents processed", c.Name, r)
		}
		sum.Restored += r.Restored
	}
	return sum
}

// The first recovery must undo the changes since the backup, and leave newer documents alone. The
// second must write nothing. The third runs with OnlyMissing after all documents of the backup were
// deleted, and must bring them back.
func TestRecover_RecoversEverythingAndIsIdempotent(t *testing.T) {
	forEachSeed(t, func(t *testing.T, db *database.DB, rng *rand.Rand, b *browse.Backup) {
		t.Helper()
		want := recoverableContents(t, b.DB, anyID)
		inBackup := func(id string) bool { return want[id] != "" }
		backuptest.Change(t, db, rng, 60)
		notInBackup := recoverableContents(t, db, func(id string) bool { return !inBackup(id) })
		if r := recoverAll(t, b, db, false); r.Restored == 0 {
			t.Error("the first recovery restored no documents, want some")
		}
		got := recoverableContents(t, db, inBackup)
		// Recover keeps time series entries that were added after the backup.
		maps.DeleteFunc(got, func(key, _ string) bool { return strings.HasPrefix(key, "entry ") && want[key] == "" })
		backuptest.Equal(t, got, want)
		backuptest.Equal(t, recoverableContents(t, db, func(id string) bool { return !inBackup(id) }), notInBackup)

		before := backuptest.ExactDigest(t, db)
		if r := recoverAll(t, b, db, false); r.Restored > 0 {
			t.Errorf("the second recovery restored %d documents, want 0", r.Restored)
		}
		backuptest.Equal(t, backuptest.ExactDigest(t, db), before)

		for id := range want {
			if !strings.Contains(id, " of ") {
				must(t, db.Do(t.Context(), &database.Delete{ID: id}))
			}
		}
		recoverAll(t, b, db, true)
		backuptest.Equal(t, recoverableContents(t, db, inBackup), want)
	})
}

func newPut(t *testing.T, id, text string) *database.Put {
	t.Helper()
	doc, err := jsondoc.Parse([]byte(`{"Text":"` + text + `","@metadata":{"@collection":"Users"}}`))
	must(t, err)
	return &database.Put{In: docstore.Put{ID: id, Expected: docstore.Any(), Data: doc}}
}

// newUsersBackup returns a database with count documents of 2 KB, and a target with its snapshot.
func newUsersBackup(t *testing.T, count int) (*database.DB, *targettest.Memory) {
	t.Helper()
	db, target := backuptest.Open(t, memfs.New(memfs.WithoutCrashTracking()), "Shop"), targettest.New()
	var batch database.Batch
	for i := range count {
		batch.Commands = append(batch.Commands, newPut(t, fmt.Sprint("users/", i), hex.EncodeToString(targettest.Random(byte(i), 1000))))
	}
	must(t, db.Do(t.Context(), &batch))
	takeSnapshot(t, db, target, nil, func() {})
	return db, target
}

// After the backup, users/0 is changed and users/1 is deleted. The first run, with OnlyMissing,
// restores only users/1. The second, without it, restores users/0. "USERS/1" is a duplicate, so
// Total is 4.
func TestRecover_ByIDSavesReplacedVersionAsRevision(t *testing.T) {
	db, target := newUsersBackup(t, 3)
	b := openBackup(t, newestPointOptions(t, target, nil))
	must(t, errors.Join(db.Do(t.Context(), newPut(t, "users/0", "later")), db.Do(t.Context(), &database.Delete{ID: "users/1"})))
	in := browse.Recovery{IDs: []string{"users/0", "USERS/1", "users/1", "users/2", "users/9"}, OnlyMissing: true}
	for _, want := range []string{
		"{Total:4 Restored:1 Unchanged:0 Kept:2 Skipped:0 NotFound:[users/9]}", "{Total:4 Restored:1 Unchanged:2 Kept:0 Skipped:0 NotFound:[users/9]}",
	} {
		r, err := browse.Recover(t.Context(), b.DB, db, in)
		if got := fmt.Sprintf("%+v", r); got != want || err != nil {
			t.Errorf("Recover() = %s, %v; want %s", got, err, want)
		}
		in.OnlyMissing = false
	}
	if revision := backuptest.Digest(t, db)["revision 1 of users/0"]; !strings.Contains(revision, "later") {
		t.Errorf("revision of users/0 = %q, want the replaced version", revision)
	}
}

func TestOpen_MakesFewRequestsAndReportsDamage(t *testing.T) {
	db, target := newUsersBackup(t, 1600)
	options := newestPointOptions(t, target, nil)
	openAndRecover := func(in browse.Selection) error {
		b, err := browse.Open(t.Context(), options)
		if err == nil {
			_, err = browse.Recover(t.Context(), b.DB, db, browse.Recovery{Selection: in})
			err = errors.Join(err, b.Close())
		}
		return err
	}
	oneDocument, before := browse.Selection{IDs: []string{"users/1500"}}, len(target.Calls())
	must(t, openAndRecover(oneDocument))
	calls := len(target.Calls()) - before
	if calls > 20 {
		t.Errorf("recovering one document took %d requests, want at most 20", calls)
	}
	for no := range calls {
		target.SetFaults(targettest.InjectFrom(len(target.Calls())+no, targettest.FailBefore))
		if err := openAndRecover(oneDocument); err == nil {
			t.Errorf("no error although the target fails from request %d on", no)
		}
	}
	target.SetFaults(nil)
	name := options.Path.Documents.Parts[3].Name
	file := append([]byte(nil), target.File(name)...)
	file[len(file)/2]++
	target.SetFile(name, file)
	if damaged, ok := errors.AsType[*archive.DamagedError](openAndRecover(browse.Selection{Collection: "users"})); !ok || damaged.Name != name {
		t.Errorf("after corrupting %s: got %v, want a DamagedError for that file", name, damaged)
	}
	if left := options.Database.FS.(*memfs.FS).Files(); len(left) > 0 {
		t.Errorf("remaining scratch files = %q, want none", left)
	}
}
