package database_test

import (
	"errors"
	"math/rand/v2"
	"path"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

const userJSON = `{"N":1,"@metadata":{"@collection":"Users"}}`

func newOptions(disk vfs.FS) database.Options {
	return database.Options{
		Name: "db1", Dir: "db1", FS: disk, NodeTag: "A", DatabaseID: "0123456789012345678901", Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)),
	}
}

// copyDirectory replaces dir in dst with a copy of dir in src.
func copyDirectory(t *testing.T, src, dst vfs.FS, dir string) {
	t.Helper()
	names, err := src.List(dir)
	must(t, err)
	must(t, errors.Join(dst.RemoveAll(dir), dst.MkdirAll(dir)))
	for _, name := range names {
		name = path.Join(dir, name)
		if info, _ := src.Stat(name); info.IsDir {
			copyDirectory(t, src, dst, name)
			continue
		}
		b, err := vfs.ReadFile(src, name)
		must(t, errors.Join(err, vfs.WriteFileDurable(dst, name, b)))
	}
}

// runWithUsersIndex opens the database with an index of users, runs the commands, and purges all
// tombstones. It returns the number of index entries and the ID of the index's environment, which
// changes when the index is rebuilt.
func runWithUsersIndex(t *testing.T, o database.Options, commands ...database.Command) (entries int, envID string) {
	t.Helper()
	db, err := database.Open(o)
	must(t, err)
	defer db.Close()
	must(t, db.Indexes().ApplyDefinitions([]byte(`{"A":{"Name":"A","Maps":["from u in docs.Users select new { u.N }"]}}`), nil))
	idx, err := db.Indexes().Index("A")
	must(t, err)
	for _, c := range commands {
		must(t, db.Do(t.Context(), c))
	}
	must(t, idx.Wait(t.Context()))
	// Repeat the purge, because an indexing batch that is still in progress keeps tombstones from
	// being purged.
	for tombstones := int64(1); tombstones > 0; {
		_, err = db.CleanTombstones(t.Context(), 1000)
		must(t, errors.Join(err, db.View(func(tx *storage.ReadTx) (err error) {
			tombstones, err = db.Store().CountTombstones(tx, 0)
			return err
		})))
	}
	r, err := idx.OpenSnapshot()
	must(t, err)
	defer r.Close()
	found, err := r.Reader.Search(t.Context(), inverted.Request{Query: inverted.All{}})
	must(t, err)
	return found.Total, db.Environments()[1].Env().Identity().ID
}

// The test saves the files of an index, and twice puts them back after later deletes whose
// tombstones have been purged. After a delete in another collection, the index can catch up from
// its old files. After a delete of a user, it must be rebuilt, or it would keep the entry of that
// user.
func TestIndex_OlderFilesAreRebuiltOnlyIfTheyMissedADelete(t *testing.T) {
	t.Parallel()
	disk, saved := memfs.New(), memfs.New()
	o := newOptions(disk)
	indexes := database.IndexDir(o.Dir, "")
	runWithUsersIndex(t, o, newPut("users/0", userJSON), &database.Delete{ID: "users/0"})
	// the next run builds the index from scratch, in a database that has already purged a tombstone
	must(t, disk.RemoveAll(indexes))
	_, firstEnvID := runWithUsersIndex(t, o, newPut("users/1", userJSON), newPut("users/2", userJSON))
	copyDirectory(t, disk, saved, indexes)
	runWithUsersIndex(t, o, newPut("users/3", userJSON), newPut("orders/1", `{"@metadata":{"@collection":"Orders"}}`), &database.Delete{ID: "orders/1"})
	copyDirectory(t, saved, disk, indexes)
	if entries, envID := runWithUsersIndex(t, o); entries != 3 || envID != firstEnvID {
		t.Errorf("after a delete in another collection: %d index entries, want 3; rebuilt: %v, want false", entries, envID != firstEnvID)
	}
	runWithUsersIndex(t, o, &database.Delete{ID: "users/2"})
	copyDirectory(t, saved, disk, indexes)
	if entries, _ := runWithUsersIndex(t, o); entries != 2 {
		t.Errorf("after a delete of a user: %d index entries, want 2", entries)
	}
}

func TestAdoptIndexes_KeepsThemUnderANewDatabaseID(t *testing.T) {
	t.Parallel()
	o := newOptions(memfs.New())
	_, firstEnvID := runWithUsersIndex(t, o, newPut("users/1", userJSON))
	o.DatabaseID = "BBBBBBBBBBBBBBBBBBBBBA"
	must(t, database.AdoptIndexes(o))
	second := newPut("users/2", userJSON)
	if entries, envID := runWithUsersIndex(t, o, second); entries != 2 || envID != firstEnvID {
		t.Errorf("%d index entries, want 2; rebuilt: %v, want false", entries, envID != firstEnvID)
	}
}

func TestCopyTo_EncryptsAndOpenReadOnlyReads(t *testing.T) {
	t.Parallel()
	from, to := newOptions(memfs.New()), newOptions(memfs.New())
	to.Encryption = storagetest.Encryption(crypt.PreferredAlgorithm(), 1)
	if _, err := database.OpenReadOnly(to); !errors.As(err, new(*storage.MissingError)) {
		t.Fatalf("OpenReadOnly(empty directory) = %v, want a *storage.MissingError", err)
	}
	runWithUsersIndex(t, from, newPut("users/1", userJSON))
	must(t, database.CopyTo(t.Context(), from, to, nil))
	db, err := database.OpenReadOnly(to)
	must(t, err)
	defer db.Close()
	if documentJSON(t, db, "users/1") == "" || !db.Env().Identity().Encrypted {
		t.Error("the copy lacks the document, or is not encrypted")
	}
	if err := db.Do(t.Context(), newPut("users/2", userJSON)); !errors.As(err, new(*storage.ReadOnlyError)) {
		t.Errorf("Do on a read-only database = %v, want a *storage.ReadOnlyError", err)
	}
}
