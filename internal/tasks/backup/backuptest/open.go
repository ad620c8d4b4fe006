package backuptest

import (
	"crypto/sha256"
	"encoding/base64"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/database"
)

// Options returns the options for a small database: its journals are small, and it trains a
// compression dictionary after only a few documents. name is both the database's name and its
// directory, and the replica ID is derived from it.
func Options(fsys vfs.FS, name string) database.Options {
	return database.Options{
		Name: name, Dir: name, FS: fsys, NodeTag: "A", DatabaseID: deriveID(name), Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)),
		TrainAfterDocuments: 16, Storage: database.StorageOptions{JournalBytesMin: 64 << 10},
	}
}

// Open opens a database that is closed when the test ends. It uses Options, as modified by the
// change functions.
func Open(t testing.TB, fsys vfs.FS, name string, change ...func(*database.Options)) *database.DB {
	t.Helper()
	o := Options(fsys, name)
	for _, f := range change {
		f(&o)
	}
	db, err := database.Open(o)
	must(t, err)
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	return db
}

// Indexes holds the definitions that AddIndexes uses, in the format of a database record.
const Indexes = `{"Users/ByName":{"Name":"Users/ByName","Maps":["from u in docs.Users select new { u.Name, u.N }"]},` +
	`"Orders/ByCity":{"Name":"Orders/ByCity","Maps":["from o in docs.Orders select new { o.City, Count = 1 }"],` +
	`"Reduce":"from r in results group r by r.City into g select new { City = g.Key, Count = g.Sum(x => x.Count) }"}}`

// AddIndexes adds a map index and a map-reduce index to a database that runs without a server, or
// opens them if they exist.
func AddIndexes(t testing.TB, db *database.DB) {
	t.Helper()
	must(t, db.Indexes().ApplyDefinitions([]byte(Indexes), nil))
}

// IndexDigest waits for the indexes of AddIndexes, and returns how many entries each has.
func IndexDigest(t testing.TB, db *database.DB) Contents {
	t.Helper()
	c := Contents{}
	for _, name := range []string{"Users/ByName", "Orders/ByCity"} {
		x, err := db.Indexes().Index(name)
		must(t, err)
		must(t, x.Wait(t.Context()))
		stats, err := x.Stats()
		must(t, err)
		c["index "+name] = strconv.Itoa(stats.Entries) + " entries"
	}
	return c
}

// deriveID derives from name a database ID in the format of change vectors.
func deriveID(name string) string {
	sum := sha256.Sum256([]byte(name))
	return base64.RawStdEncoding.EncodeToString(sum[:16])
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
