package salvage_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/salvage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/table/row"
	"github.com/rookerydb/rookery/test/salvage/salvagetest"
)

func TestRun_DecompressesBodies(t *testing.T) {
	doc, err := jsondoc.Parse([]byte(`{"a":"` + strings.Repeat("compressed ", 200) + `"}`))
	must(t, err)
	undecodable := []byte{0xC1, 3, 70, 1, 2, 3, 4} // compressed with dictionary 3, which does not exist
	disk := salvagetest.BuildRaw(t,
		row.Append(nil, docrow.DocumentKind, salvagetest.Fields("long/1", 1, zdict.EncodeFast(nil, doc))...),
		row.Append(nil, docrow.DocumentKind, salvagetest.Fields("lost/1", 2, undecodable)...),
		salvagetest.Row(t, "plain/1", 3, `{"a":"plain"}`),
	)
	got := runSalvage(t, disk)
	if len(got.documents) != 2 || !strings.Contains(got.documents["long/1"], `"compressed compressed`) || len(got.report.DamagedValues) != 1 {
		t.Fatalf("documents = %v, damaged values = %v; want long/1 and plain/1, and one damaged value", got.documents, got.report.DamagedValues)
	}
	if d := got.report.DamagedValues[0]; d.ID != "lost/1" || !d.Verified || !strings.Contains(d.Reason, "dictionary 3") {
		t.Errorf("damaged value = %+v, want lost/1, verified, with a reason that names dictionary 3", d)
	}
}

// destroyDictionaries clears every page in which a dictionary starts, and returns their number.
func destroyDictionaries(data []byte) (n int) {
	magic := []byte{0x37, 0xA4, 0x30, 0xEC} // magic number of zstd dictionaries
	for at := 0; at+page.SizeBytes <= len(data); at += page.SizeBytes {
		if p := data[at : at+page.SizeBytes]; bytes.Contains(p, magic) || startsCompactDictionary(data[at:]) {
			clear(p)
			n++
		}
	}
	return n
}

func startsCompactDictionary(run []byte) bool {
	if page.KindOf(run) != page.Overflow || page.HeaderBytes+page.OverflowBytes(run) > len(run) {
		return false
	}
	d, err := zdict.DecodeDictionary(run[page.HeaderBytes:][:page.OverflowBytes(run)])
	return err == nil && zdict.IsCompactName(d.Name)
}

// The compression dictionaries are stored in three places: in the data file, and in the files
// dictionaries.one and dictionaries.two. Any two of the three may be lost. Odd seeds encrypt the
// database. After one of the two files has been garbled, every fourth seed also destroys the
// dictionaries in the data file, and the other seeds remove both files.
func TestRun_FindsDictionariesInThreePlaces(t *testing.T) {
	for round := range uint64(2 * numRounds(t, 6, 2)) {
		seed := round / 2
		shape := salvagetest.Shape{Seed: seed, Ops: 600, IDs: 200, Compress: true}
		if round%2 == 1 {
			shape.Compact, shape.Ops, shape.IDs = true, 1200, 800
		}
		var overrides []func(*salvage.Options)
		if seed%2 == 1 {
			key := databaseKey
			shape.Key, overrides = &key, append(overrides, withKey(databaseKey))
		}
		db := salvagetest.Build(t, shape)
		check := func(name string) {
			t.Helper()
			got := runSalvage(t, db.Disk, overrides...)
			got.wantAllRecovered(t, db)
			if len(got.report.DamagedValues) > 0 {
				t.Errorf("seed %d, %s: DamagedValues = %+v, want none", seed, name, got.report.DamagedValues)
			}
			must(t, db.Disk.RemoveAll(outDir))
		}
		names := zdict.CopyNames()
		check("all copies intact")
		db.Disk.Corrupt(salvagetest.Dir+"/"+names[seed%2], garble)
		check("one file garbled")
		if seed%4 == 0 {
			destroyed := 0
			db.Disk.Corrupt(salvagetest.DataFile, func(b []byte) []byte { destroyed = destroyDictionaries(b); return b })
			if destroyed == 0 {
				t.Errorf("seed %d: the data file has no dictionary", seed)
			}
			check("one file garbled and the dictionaries in the data file destroyed")
			continue
		}
		must(t, db.Disk.Remove(salvagetest.Dir+"/"+names[0]))
		must(t, db.Disk.Remove(salvagetest.Dir+"/"+names[1]))
		check("both files missing")
	}
}
