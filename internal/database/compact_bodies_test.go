package database_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

func openWithCompactBodies(t *testing.T, o database.Options) *compressedDB {
	t.Helper()
	d := openCompressed(t, o)
	d.Store().Configure(func(cfg *docpolicy.Config) { cfg.Compression, cfg.StoresCompactBodies = nil, true })
	return d
}

// isCompact reports whether compression has at least halved the orders.
func (d *compressedDB) isCompact(t *testing.T) (halved bool) {
	t.Helper()
	must(t, d.View(func(tx *storage.ReadTx) error {
		collections, err := d.Store().Collections(tx)
		halved = err == nil && collections[0].SavedBytes > collections[0].SizeBytes
		return err
	}))
	return halved
}

// writePlainOrders creates a database as a cluster before version 10 does.
func writePlainOrders(t *testing.T, o database.Options) map[string]string {
	t.Helper()
	d := openCompressed(t, o)
	d.Store().Configure(func(cfg *docpolicy.Config) { cfg.Compression = nil })
	for range 8 {
		d.write(t)
	}
	must(t, d.Close())
	return d.texts
}

func TestCompact_ConvertsBodiesOnlyIfAllowed(t *testing.T) {
	t.Parallel()
	tiertest.MediumUnderRace(t)
	for _, isEncrypted := range []bool{false, true} {
		o := smallOptions(memfs.New(memfs.WithoutCrashTracking()))
		o.TrainAfterDocuments = 64
		if isEncrypted {
			o.Encryption = storagetest.Encryption(0, 1)
		}
		texts := writePlainOrders(t, o)
		for round := range 3 {
			o.UpgradeFormat = round == 1
			_, err := database.Compact(t.Context(), o, nil)
			must(t, err)
			d := openWithCompactBodies(t, o)
			wantTexts(t, fmt.Sprint("round ", round), d.DB, texts)
			if got, want := d.isCompact(t), round > 0; got != want {
				t.Errorf("round %d: isCompact = %t, want %t", round, got, want)
			}
			err = d.CheckFormatAllowed(database.Options{AllowCompactBodies: func() error { return errors.ErrUnsupported }})
			if (err != nil) != (round > 0) {
				t.Errorf("round %d: CheckFormatAllowed = %v, want an error only for compact bodies", round, err)
			}
			if round > 0 { // These revisions keep their dictionary through the next compaction.
				d.Store().Configure(func(cfg *docpolicy.Config) {
					cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{}}
				})
				d.texts = texts
				d.write(t)
			}
			must(t, d.Close())
		}
	}
}

func TestCompact_ConversionSurvivesPowerCut(t *testing.T) {
	t.Parallel()
	tiertest.Medium(t)
	tiertest.SkipUnderRace(t)
	original := memfs.New()
	d := openWithCompactBodies(t, smallOptions(original))
	d.writeUntilTrained(t, 1)
	must(t, d.Close())
	disk := original.AfterCrash(memfs.AllWritten, 0, memfs.Record())
	o := smallOptions(disk)
	o.TrainAfterDocuments = 64
	_, err := database.Compact(t.Context(), o, nil)
	must(t, err)
	seen := map[uint64]bool{}
	for op := range disk.OpCount() + 1 {
		recovered := openWithCompactBodies(t, smallOptions(disk.CrashAt(op, memfs.CrashModes()[op%4], uint64(op))))
		wantTexts(t, fmt.Sprint("operation ", op), recovered.DB, d.texts)
		seen[recovered.newestDictionary(t)] = true
		must(t, recovered.Close())
	}
	if len(seen) != 2 {
		t.Errorf("the images have the dictionaries %v, want the old and the new one", seen)
	}
}

func TestCompact_RemovesDeletedTextFromDictionaries(t *testing.T) {
	t.Parallel()
	disk := memfs.New(memfs.WithoutCrashTracking())
	d := openWithCompactBodies(t, smallOptions(disk))
	d.writeUntilTrained(t, 1)
	for id := range d.texts {
		must(t, d.Do(t.Context(), &database.Delete{ID: id}))
	}
	must(t, d.Close())
	wantText := func(want bool) {
		t.Helper()
		for _, name := range []string{"data", "dictionaries.one", "dictionaries.two"} {
			file, err := vfs.ReadFile(disk, "db1/"+name)
			if got := bytes.Contains(file, []byte("products/")); got != want || err != nil {
				t.Errorf("%s contains deleted text: %t, %v; want %t", name, got, err, want)
			}
		}
	}
	wantText(true)
	_, err := database.Compact(t.Context(), smallOptions(disk), nil)
	must(t, err)
	reopenCompressed(t, disk)
	wantText(false)
}

// The name of a dictionary occurs in the page of the registry, and in the first page of the dictionary.
func TestCompactBodies_SurviveDamagedDictionary(t *testing.T) {
	t.Parallel()
	disk := memfs.New()
	o := smallOptions(disk)
	texts := writePlainOrders(t, o)
	o.TrainAfterDocuments, o.UpgradeFormat = 64, true
	_, err := database.Compact(t.Context(), o, nil)
	must(t, err)
	file, err := vfs.ReadFile(disk, "db1/data")
	must(t, err)
	name := []byte(zdict.CompactPrefix + "Orders")
	for _, offset := range []int{bytes.Index(file, name), bytes.LastIndex(file, name)} {
		image := disk.AfterCrash(memfs.AllWritten, 0)
		image.Corrupt("db1/data", func(b []byte) []byte {
			b[offset]++
			return b
		})
		d := reopenCompressed(t, image)
		must(t, d.View(func(tx *storage.ReadTx) error {
			for id, want := range texts {
				if got, _, err := d.Store().Get(tx, id); err != nil || string(got.Data.Text()) != want {
					t.Fatalf("damage at %d: %s is %.50s, %v", offset, id, got.Data, err)
				}
			}
			return nil
		}))
	}
}
