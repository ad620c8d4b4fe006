package database_test

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/compressiontest"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// compressedDB is a database of compressed orders, with the expected text of each by ID.
type compressedDB struct {
	*database.DB
	orders *compressiontest.Orders
	texts  map[string]string
	// the number of orders written so far, which selects the next ID
	next   int
	states []map[string]string // states[n] holds the expected texts after n calls of write
}

func openCompressed(t *testing.T, o database.Options) *compressedDB {
	t.Helper()
	o.TrainAfterDocuments = 64
	db, err := database.Open(o)
	must(t, err)
	db.Store().Configure(func(cfg *docpolicy.Config) {
		cfg.Compression = &docpolicy.Compression{All: true, Revisions: true}
	})
	return &compressedDB{DB: db, orders: compressiontest.NewOrders(1), texts: map[string]string{}, states: []map[string]string{{}}}
}

// write puts 16 orders in one command, cycling through 200 IDs.
func (d *compressedDB) write(t *testing.T) {
	t.Helper()
	var batch database.Batch
	for range 16 {
		id := fmt.Sprintf("orders/%d", d.next%200)
		d.next++
		d.texts[id] = strings.TrimSuffix(string(d.orders.Next()), "}") + `,"@metadata":{"@collection":"Orders"}}`
		batch.Commands = append(batch.Commands, putCommand(id, d.texts[id], docstore.Any()))
	}
	must(t, d.Do(t.Context(), &batch))
	d.states = append(d.states, maps.Clone(d.texts))
}

// writeUntilTrained writes until background training has registered the given number of
// dictionaries. It then writes 13 more times, which rewrites all 200 documents.
func (d *compressedDB) writeUntilTrained(t *testing.T, dictionaries uint64) {
	t.Helper()
	for newest := uint64(0); newest < dictionaries; {
		d.write(t)
		newest = d.newestDictionary(t)
	}
	for range 13 {
		d.write(t)
	}
}

// newestDictionary returns the ID of the newest registered dictionary, or 0 if there is none. It
// reads the tree in which package compression keeps the reference count of each dictionary, by ID.
func (d *compressedDB) newestDictionary(t *testing.T) (id uint64) {
	t.Helper()
	must(t, d.View(func(tx *storage.ReadTx) error {
		tree, _ := tx.FixedTree("compression.values")
		c := tree.Cursor()
		if c.Last() {
			id = c.Key()
		}
		return c.Err()
	}))
	return id
}

// wantTexts compares all documents with texts, and runs the store's consistency check.
func wantTexts(t *testing.T, name string, db *database.DB, texts map[string]string) {
	t.Helper()
	must(t, db.View(func(tx *storage.ReadTx) error {
		for id, text := range texts {
			d, ok, err := db.Store().Get(tx, id)
			if !ok || err != nil || string(d.Data.Text()) != text {
				t.Fatalf("%s: document %s is %.80s (found: %v, error: %v), want %.80s", name, id, d.Data, ok, err, text)
			}
		}
		for err := range db.Store().Check(tx) {
			t.Errorf("%s: %v", name, err)
		}
		return nil
	}))
}

// After a power cut at any point, all documents are readable and have the dictionaries that they
// need, even if a dictionary was being trained, registered or replaced.
//
// Changing the Era of the orders changes their vocabulary, which causes the second dictionary to be
// trained. Each call of write uses 16 etags, so the last etag of a crash image shows how many calls
// it contains.
func TestCompression_SurvivesPowerCut(t *testing.T) {
	t.Parallel()
	tiertest.SkipUnderRace(t)
	t.Run("zstd", func(t *testing.T) { checkCompressionAfterPowerCuts(t, openCompressed) })
	t.Run("compact", func(t *testing.T) { checkCompressionAfterPowerCuts(t, openWithCompactBodies) })
}

func checkCompressionAfterPowerCuts(t *testing.T, open func(*testing.T, database.Options) *compressedDB) {
	t.Helper()
	disk := memfs.New(memfs.Record())
	compressed := open(t, smallOptions(disk))
	compressed.writeUntilTrained(t, 1)
	must(t, compressed.Env().Flush())
	compressed.orders.Era = 1
	compressed.writeUntilTrained(t, 2)
	must(t, compressed.Env().Sync())
	must(t, compressed.Close())
	wantTexts(t, "before any power cut", reopenCompressed(t, disk).DB, compressed.texts)

	images := 120
	if testing.Short() {
		images = 30
	}
	ops, modes, dictionaries := disk.OpCount()+1, memfs.CrashModes(), 0
	for i := range images {
		op, mode := i*ops/images, modes[i%len(modes)]
		name := fmt.Sprintf("operation %d, %v", op, mode)
		db := reopenCompressed(t, disk.CrashAt(op, mode, uint64(i)))
		stats, err := db.Stats()
		must(t, err)
		wantTexts(t, name, db.DB, compressed.states[stats.Documents.LastEtag/16])
		if t.Failed() {
			t.FailNow()
		}
		dictionaries += int(db.newestDictionary(t))
	}
	if dictionaries == 0 {
		t.Error("no image had a dictionary")
	}
}

func reopenCompressed(t *testing.T, disk *memfs.FS) *compressedDB {
	t.Helper()
	compressed := openCompressed(t, smallOptions(disk))
	closeOnCleanup(t, compressed.DB)
	return compressed
}

// Compaction copies compressed documents unchanged, together with their dictionaries, which later
// writes still use. This also holds for an encrypted database, whose dictionary files are encrypted
// with another key afterwards.
func TestCompact_KeepsCompressedDocuments(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	for _, encrypted := range []bool{false, true} {
		disk := memfs.New(memfs.WithoutCrashTracking())
		o := smallOptions(disk)
		if encrypted {
			o.Encryption = storagetest.Encryption(0, 1)
		}
		compressed := openCompressed(t, o)
		compressed.writeUntilTrained(t, 1)
		must(t, compressed.Close())
		_, err := database.Compact(t.Context(), o, nil)
		must(t, err)
		name := fmt.Sprint("encrypted ", encrypted)
		for range 2 {
			reopened := openCompressed(t, o)
			wantTexts(t, name, reopened.DB, compressed.texts)
			reopened.texts, reopened.orders = compressed.texts, compressed.orders
			reopened.write(t)
			wantTexts(t, name+", written", reopened.DB, compressed.texts)
			must(t, reopened.Close())
		}
	}
}
