package logical_test

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
	"github.com/rookerydb/rookery/internal/tasks/backup/clusterdata"
	"github.com/rookerydb/rookery/internal/tasks/backup/logical"
	"github.com/rookerydb/rookery/internal/tasks/tombstone"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

func (c *chain) apply(commands ...database.Command) {
	c.t.Helper()
	must(c.t, c.src.DB.Do(c.t.Context(), &database.Batch{Commands: commands}))
}

func newPut(id, text string) database.Command {
	doc, err := jsondoc.Parse([]byte(text))
	if err != nil {
		panic(err)
	}
	return &database.Put{In: docstore.Put{ID: id, Data: doc}}
}

// newSeriesAppend returns a command that appends count entries to the series "Pulse" of a document,
// one per second, starting at Unix time startSec.
func newSeriesAppend(id string, startSec, count int) database.Command {
	in := bundle.SeriesChange{ID: id, Name: "Pulse"}
	for i := startSec; i < startSec+count; i++ {
		in.Appends = append(in.Appends, timeseries.Entry{At: timeseries.Instant(i) * 1000, Values: []float64{math.Sqrt(float64(i))}})
	}
	return &database.ChangeSeries{In: in}
}

func (c *chain) attach(id string, size int64) {
	c.t.Helper()
	uploads := c.src.DB.NewUploads()
	defer uploads.Close()
	content, err := uploads.Read(c.t.Context(), io.LimitReader(rand.NewChaCha8([32]byte{}), size))
	must(c.t, err)
	c.apply(&database.PutAttachment{In: bundle.PutAttachment{DocumentID: id, Name: "film", Content: content}})
}

func (c *chain) wantRestoreMatchesSource() {
	c.t.Helper()
	backuptest.Equal(c.t, c.restoredDigest(len(c.files)), backuptest.Digest(c.t, c.src.DB))
}

const userJSON = `{"@metadata":{"@collection":"Users"}}`

func TestWrite_IncrementalHasOnlyChanges(t *testing.T) {
	c := newChain(t)
	backuptest.Configure(t, c.src.DB)
	c.apply(newPut("users/1", userJSON), newSeriesAppend("users/1", 0, 10_000))
	c.attach("users/1", 500_000)
	c.backUp()
	if r := c.backUp(); !r.Unchanged {
		t.Errorf("backup without changes = %+v, want Unchanged", r)
	}
	c.apply(newPut("users/1", `{"N":2,"@metadata":{"@collection":"Users"}}`), newSeriesAppend("users/1", 10_000, 1))
	if r := c.backUp(); r.Unchanged || r.TextBytes > 20_000 {
		t.Errorf("backup of one revision and one entry = %+v, want a change of at most 20,000 bytes", r)
	}
	c.wantRestoreMatchesSource()
}

// newChainWithCollectionChange returns a chain whose full backup has a delete revision and a put
// revision with the same change vector. Its database keeps three revisions.
func newChainWithCollectionChange(t *testing.T) *chain {
	t.Helper()
	c := newChain(t)
	c.src.DB.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{Keep: new(int64(3))}}
	})
	c.apply(newPut("users/1", `{"@metadata":{"@collection":"Guests"}}`))
	doc, err := jsondoc.Parse([]byte(userJSON))
	must(t, err)
	must(t, c.src.DB.Do(t.Context(), &database.ApplyClusterTx{
		Tx:     docstore.ClusterTx{Index: 1, ID: strings.Repeat("c", 22), At: time.Now()},
		Writes: []database.ClusterTxWrite{{ID: "users/1", Data: doc}},
	}))
	c.backUp()
	return c
}

// markConflictedCommand merges the flag Conflicted into a document's newest revision, as
// replication does. The revision gets a new etag.
type markConflictedCommand struct{ id string }

func (c markConflictedCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	d, _, err := store.Revisions().Before(tx, c.id, time.Unix(1e11, 0))
	if err != nil {
		return err
	}
	_, _, err = store.RestoreRevision(tx, docstore.RestoredRevision{
		ID: d.ID, ChangeVector: d.ChangeVector, At: d.LastModified, Data: bytes.Clone(d.Data),
		Flags: d.Flags | docstore.Conflicted, From: docstore.FromReplica,
	}, nil)
	return err
}

func (markConflictedCommand) SizeBytes() int { return 0 }

func (markConflictedCommand) Traits() database.Traits { return database.Ordinary }

func TestRestore_ReplacesOnlyThePutRevisionOfACollectionChange(t *testing.T) {
	c := newChainWithCollectionChange(t)
	c.apply(markConflictedCommand{id: "users/1"})
	c.backUp()
	c.wantRestoreMatchesSource()
}

func TestRestore_PurgesTheRevisionsOfACollectionChangeOneAtATime(t *testing.T) {
	c := newChainWithCollectionChange(t)
	for range 3 {
		c.apply(newPut("users/1", userJSON))
		c.backUp()
		c.wantRestoreMatchesSource()
	}
}

// remoteDeleteCommand simulates a delete on another replica, which has not seen the document's
// counters and time series. Those therefore survive the delete, and become visible again if the
// document is recreated.
type remoteDeleteCommand struct{ id string }

func (c remoteDeleteCommand) Run(tx *storage.WriteTx, store *bundle.Store) error {
	d, _, err := store.Get(tx, c.id)
	if err != nil {
		return err
	}
	v, err := changevector.Parse(d.ChangeVector)
	if err == nil {
		_, err = store.Documents().Apply(tx,
			docstore.IncomingVersion{ID: c.id, ChangeVector: v.With("B", 1, strings.Repeat("B", 22)).String(), At: time.Now(), Collection: "Users"},
			nil)
	}
	return err
}

func (remoteDeleteCommand) SizeBytes() int { return 0 }

func (remoteDeleteCommand) Traits() database.Traits { return database.Ordinary }

// No backup contains the counter and the time series while their document is deleted, and
// recreating the document gives them no new etag. The next backup must find them anyway, through
// transfer.Position.Hidden, even if another backup was taken in between.
func TestRestore_KeepsExtensionsOfRecreatedDocument(t *testing.T) {
	for _, fullBackupAfterDelete := range []bool{false, true} {
		c := newChain(t)
		c.apply(newPut("users/1", userJSON), newSeriesAppend("users/1", 0, 3), &database.ChangeCounters{
			ID: "users/1", Ops: []counter.Op{{Kind: counter.Put, Name: "Likes", Value: 7}},
		})
		if !fullBackupAfterDelete {
			c.backUp()
		}
		c.apply(remoteDeleteCommand{"users/1"})
		c.backUp()
		c.backUp()
		c.apply(newPut("users/1", userJSON))
		if got := backuptest.Digest(t, c.src.DB)["counter Likes of users/1"]; got != "7" {
			t.Fatalf("counter of the recreated document = %q, want 7", got)
		}
		c.backUp()
		c.wantRestoreMatchesSource()
	}
}

// Each case disrupts a chain, expects a *logical.FullNeededError with the given reason, and then
// checks that a new chain works. A replica ID has 22 characters. In the last case, backups may
// retain only one tombstone (BackupTombstonesMax), so the cleaner purges the two despite the hold.
// It needs two passes, because a pass purges only tombstones that existed at the previous one.
func TestWrite_RequiresFullBackup(t *testing.T) {
	wantFullNeeded := func(reason string, disrupt func(c *chain)) {
		t.Helper()
		c := newChain(t)
		c.apply(newPut("users/1", userJSON), newPut("users/2", userJSON), newPut("users/3", userJSON))
		c.backUp()
		c.apply(&database.Delete{ID: "users/1"}, &database.Delete{ID: "users/2"})
		disrupt(c)
		_, err := c.tryBackUp()
		if wantError[*logical.FullNeededError](t, err); !strings.Contains(err.Error(), reason) {
			t.Errorf("got %v, want an error that contains %q", err, reason)
		}
		c.point, c.files = logical.Point{}, nil
		c.backUp()
		c.apply(&database.Delete{ID: "users/3"})
		c.backUp()
		c.wantRestoreMatchesSource()
	}
	wantFullNeeded("another replica", func(c *chain) { c.point.Replica = strings.Repeat("B", 22) })
	// as if older files had been copied back
	wantFullNeeded("does not know the last backup", func(c *chain) { c.point.Etag++ })
	wantFullNeeded("no longer known", func(c *chain) {
		must(t, logical.ReleaseHolds(t.Context(), c.src.DB, func(string) bool { return true }))
	})
	wantFullNeeded("no longer known", func(c *chain) {
		cleaner := tombstone.Cleaner{DB: c.src.DB, BackupTombstonesMax: 1}
		_, _ = cleaner.Pass(t.Context())
		if removed, err := cleaner.Pass(t.Context()); err != nil || removed != 2 {
			t.Errorf("Pass() over the limit = %d, %v; want 2 tombstones purged", removed, err)
		}
	})
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

// While the file is being written, other writes use up the memory for page versions. None of them
// is rejected, and the backup starts over from a scratch copy.
func TestWrite_UsesScratchCopyUnderMemoryPressure(t *testing.T) {
	if testing.Short() {
		t.Skip("writes 20 MB")
	}
	for _, encryption := range []*storage.Encryption{nil, storagetest.Encryption(crypt.PreferredAlgorithm(), 1)} {
		c := newChain(t, func(o *database.Options) { o.Storage.MaxUnflushedBytes, o.Encryption = 8<<20, encryption })
		backuptest.Fill(t, c.src.DB, rand.New(rand.NewPCG(1, 2)))
		noise := make([]byte, 15_000) // so that nothing can be compressed
		_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
		writes := 0
		write := func() {
			for range 20 {
				if writes++; writes > 6000 {
					t.Fatal("the backup did not finish within 6000 writes")
				}
				c.apply(newPut(fmt.Sprint("pads/", writes%200), fmt.Sprintf(`{"N":%d,"Pad":%q}`, writes, base64.StdEncoding.EncodeToString(noise))))
			}
		}
		var want backuptest.Contents
		attempts := 0
		c.wrapWriter = func(file io.Writer) io.Writer {
			want = backuptest.Digest(t, c.src.DB)
			// Each backup makes two attempts. The second reads the scratch copy, which is complete
			// by now, so these writes must not be in the backup.
			if attempts++; attempts%2 == 0 {
				write()
				return file
			}
			return writerFunc(func(p []byte) (int, error) { write(); return file.Write(p) })
		}
		for range 2 { // full, then incremental
			for range 10 {
				write()
			}
			if r := c.backUp(); !r.Scratch {
				t.Fatalf("after %d writes the backup did not use a scratch copy", writes)
			}
			backuptest.Equal(t, c.restoredDigest(len(c.files)), want)
		}
		if left, err := c.src.FS.List("temp"); err != nil || len(left) > 0 || len(c.src.DB.Env().LogHolds()) > 0 {
			t.Errorf("temporary files = %v, %v; want no files and no log holds", left, err)
		}
	}
}

// The check function compares the items whose key contains selectedID with the source, and rejects
// any item whose key contains excludedID. No key contains "\x00", so the second check rejects
// nothing: other documents may have been in the collection Things at some time.
func TestRestore_SelectsDocuments(t *testing.T) {
	forEachSeed(t, 5, func(t *testing.T, r *rand.Rand) {
		t.Helper()
		c := newChain(t)
		backuptest.Fill(t, c.src.DB, r)
		c.backUp()
		backuptest.Change(t, c.src.DB, r, 30)
		c.backUp()
		all := backuptest.Digest(t, c.src.DB)
		check := func(o logical.RestoreOptions, selectedID, excludedID string) {
			t.Helper()
			db, err := restoreFiles(t, o, c.files...)
			must(t, err)
			got, want := backuptest.Digest(t, db), maps.Clone(all)
			for key := range got {
				if strings.Contains(key, excludedID) {
					t.Errorf("%s was restored, but is not in the selection", key)
				}
			}
			isOther := func(key, _ string) bool { return !strings.Contains(key, selectedID) }
			maps.DeleteFunc(got, isOther)
			maps.DeleteFunc(want, isOther)
			backuptest.Equal(t, got, want)
		}
		check(logical.RestoreOptions{IDs: []string{"USERS/1", "users/none"}}, "users/1", "users/2")
		check(logical.RestoreOptions{Collection: "things"}, "things/", "\x00")
	})
}

func TestRestore_RejectsInvalidChain(t *testing.T) {
	c := newChain(t)
	c.apply(newPut("users/1", userJSON))
	c.attach("users/1", 10)
	for range 3 {
		c.apply(newPut("users/1", userJSON))
		c.backUp()
	}
	full, first, second := c.files[0], c.files[1], c.files[2]
	wantRestoreError := func(want string, files ...[]byte) {
		t.Helper()
		if _, err := restoreFiles(t, logical.RestoreOptions{}, files...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error that contains %q", err, want)
		}
	}
	// Files that do not form a chain.
	wantRestoreError("file 1 of the backup: it is an incremental backup", first)
	wantRestoreError("file 2 of the backup: it continues at etag", full, second)
	wantRestoreError("it is a full backup", full, full)
	wantRestoreError("it is an export", full, []byte(`{"BuildVersion":54117}`))
	// A damaged full backup: truncated, with a newer format version, with an inflated document
	// count, and without its attachment contents.
	wantRestoreError("file 1 of the backup", full[:len(full)-3])
	wantRestoreError("newer server", bytes.Replace(full, []byte(`"Version":1`), []byte(`"Version":2`), 1))
	wantRestoreError("it should restore", bytes.Replace(full, []byte(`"Documents":`), []byte(`"Documents":1`), 1))
	wantRestoreError("content", bytes.Replace(full, []byte(`"Attachments":[`), []byte(`"Others":[`), 1))
}

func TestWrite_OutputCanBeImported(t *testing.T) {
	c := newChain(t)
	r := rand.New(rand.NewPCG(3, 3))
	backuptest.Fill(t, c.src.DB, r)
	backuptest.ChangeCluster(t, c.src.Cluster, "shop", r, 10)
	c.src.Compression = dump.Gzip
	result := c.backUp()
	db, cluster := openDB(t, "copy"), backuptest.Cluster(t, "copy")
	o := transfer.ImportOptions{Options: dump.DefaultOptions(), Now: time.Now()}
	report, err := transfer.Import(t.Context(), db, clusterdata.ForDatabase(cluster, "copy"), bytes.NewReader(c.files[0]), o, func(transfer.Report) {})
	must(t, err)
	stats, err := db.Stats()
	if got := stats.Documents; err != nil || len(report.Notes) > 0 ||
		(logical.Counts{Documents: got.Documents, Revisions: got.Revisions, Versions: got.Versions}) != result.Counts {
		t.Errorf("the import gave %+v with notes %q, want the counts %+v and no notes (error of Stats: %v)", got, report.Notes, result.Counts, err)
	}
	backuptest.Equal(t, backuptest.ClusterDigest(t, cluster, "copy"), backuptest.ClusterDigest(t, c.src.Cluster, "shop"))
}

// FuzzRestore checks that a restore either fails or yields a database that passes its check.
func FuzzRestore(f *testing.F) {
	c := newChain(f)
	backuptest.Configure(f, c.src.DB)
	c.apply(newPut("users/1", userJSON), newPut("users/2", userJSON), newSeriesAppend("users/1", 0, 3), &database.ChangeCounters{
		ID: "users/1", Ops: []counter.Op{{Kind: counter.Put, Name: "Likes", Value: 7}},
	})
	c.attach("users/1", 10)
	c.backUp()
	c.apply(&database.Delete{ID: "users/2"}, newPut("users/1", userJSON), newSeriesAppend("users/1", 2, 3))
	c.backUp()
	f.Add(c.files[0], c.files[1])
	f.Fuzz(func(t *testing.T, full, increment []byte) {
		if db, err := restoreFiles(t, logical.RestoreOptions{}, full, increment); err == nil {
			backuptest.Digest(t, db)
		}
	})
}
