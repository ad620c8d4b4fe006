package storage_test

import (
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// wantSums checks that the parts of the report add up to exactly the sizes of the files.
func wantSums(t *testing.T, disk *memfs.FS, r storage.Report) {
	t.Helper()
	data, err := disk.Stat("env/data")
	must(t, err)
	if r.DataBytes != data.SizeBytes {
		t.Errorf("the data file has %d bytes, the report says %d", data.SizeBytes, r.DataBytes)
	}
	sum := r.ReservedBytes + r.BitmapBytes + r.FreeBytes + r.PreallocatedBytes
	for _, s := range r.Structures {
		sum += s.Bytes
	}
	if sum != r.DataBytes+r.BeyondFileBytes {
		t.Errorf("the parts add up to %d bytes, want DataBytes (%d) + BeyondBytes (%d): %+v", sum, r.DataBytes, r.BeyondFileBytes, r)
	}
	if used := disk.UsedBytes(); r.TotalBytes() != used {
		t.Errorf("all files have %d bytes, the report says %d", used, r.TotalBytes())
	}
}

func TestReport_TotalsMatchFileSizes(t *testing.T) {
	for seed := range uint64(4) {
		disk := memfs.New(memfs.WithoutCrashTracking())
		env := storagetest.Open(t, disk)
		w := storagetest.NewWorkload(seed)
		random := rand.New(rand.NewPCG(seed, 6))
		seen := map[string]bool{}
		for range 150 {
			must(t, w.Commit(env))
			switch random.IntN(10) {
			case 0:
				must(t, env.Flush())
			case 1:
				must(t, env.Sync())
			}
			r, err := env.Report(random.IntN(5) == 0, nil)
			must(t, err)
			wantSums(t, disk, r)
			if r.BeyondFileBytes > 0 {
				t.Errorf("seed %d: %d committed bytes have no place in the file", seed, r.BeyondFileBytes)
			}
			seen["preallocated"] = seen["preallocated"] || r.PreallocatedBytes > 0
			seen["free"] = seen["free"] || r.FreeBytes > 0
			seen["unflushed"] = seen["unflushed"] || r.UnflushedBytes > 0
		}
		for _, category := range []string{"preallocated", "free", "unflushed"} {
			if !seen[category] {
				t.Errorf("seed %d: no report had %s bytes", seed, category)
			}
		}
	}
}

// The details of a report must match the sizes that follow from the page layouts:
//   - "tree" has one leaf and one overflow run.
//   - "fixed" has one page, with a 64-byte header and ten entries of 16 bytes.
//   - "rows" has one section of eight pages, of which only the header page and one data page are
//     used, and one overflow run. The deleted row leaves 500 dead bytes.
//   - The structure with the empty name is the catalog, which lists the other three.
func TestReport_DetailsMatchPageLayout(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	env := storagetest.Open(t, disk)
	must(t, env.Update(func(tx *storage.WriteTx) error {
		tree, err := tx.WriteTree("tree")
		if err != nil {
			return err
		}
		// takes one leaf, and an overflow run of two pages
		if err := tree.Put([]byte("k"), make([]byte, 10_000)); err != nil {
			return err
		}
		fixed, err := tx.WriteFixedTree("fixed", 8)
		if err != nil {
			return err
		}
		for i := range uint64(10) {
			if err := fixed.Put(i, make([]byte, 8)); err != nil {
				return err
			}
		}
		rows, err := tx.WriteSections("rows")
		if err != nil {
			return err
		}
		for range 3 {
			if _, err := rows.Insert(make([]byte, 1000)); err != nil {
				return err
			}
		}
		id, err := rows.Insert(make([]byte, 500))
		if err != nil {
			return err
		}
		if _, err := rows.Insert(make([]byte, 100)); err != nil {
			return err
		}
		if err := rows.Delete(id); err != nil {
			return err
		}
		_, err = rows.Insert(make([]byte, 9000)) // takes an overflow run of two pages
		return err
	}))
	r, err := env.Report(true, nil)
	must(t, err)
	wantSums(t, disk, r)
	byName := map[string]storage.StructureReport{}
	for _, s := range r.Structures {
		byName[s.Name] = s
	}
	tree, fixed, rows := byName["tree"], byName["fixed"], byName["rows"]
	// The leaf has a 64-byte header, a 2-byte slot, and an entry with 4 bytes of lengths, a 1-byte
	// key and a 12-byte reference to the overflow run. The run has a header and the value.
	if want := int64(64+2+4+1+12) + 64 + 10_000; tree.UsedBytes != want || tree.LeafPages != 1 || tree.OverflowPages != 2 || tree.Bytes != 3*8192 {
		t.Errorf("tree: %+v, want %d bytes used, in 1 leaf and 2 overflow pages", tree, want)
	}
	if want := int64(64 + 10*16); fixed.UsedBytes != want || fixed.Entries != 10 || fixed.Depth != 1 {
		t.Errorf("fixed: %+v, want %d bytes used, 10 entries and depth 1", fixed, want)
	}
	usage := rows.Rows
	if usage.RowBytes != 3*1000+100+9000 || usage.DeadBytes != 500 || usage.UnmadeBytes != 6*8192 || rows.SectionPages != 8 || rows.OverflowPages != 2 {
		t.Errorf("rows = %+v, want 12100 row bytes, 500 dead bytes, 8 section pages (6 unused) and 2 overflow pages", rows)
	}
	if sum := usage.RowBytes + usage.DeadBytes + usage.FreeBytes + usage.UnmadeBytes + usage.OtherBytes; sum != 10*8192 {
		t.Errorf("rows: the parts add up to %d bytes, want %d", sum, 10*8192)
	}
	if rows.Density <= 0 || rows.Density >= 1 || byName[""].Kind != "tree" || byName[""].Entries != 3 {
		t.Errorf("density = %f, catalog = %+v, want a density between 0 and 1 and a tree with 3 entries", rows.Density, byName[""])
	}
}

func TestReport_CanBeStopped(t *testing.T) {
	disk := memfs.New(memfs.WithoutCrashTracking())
	fillFragmented(t, disk, 1000, 1)
	env := storagetest.Open(t, disk)
	errStop, calls := errors.New("enough"), 0
	_, err := env.Report(true, func() error {
		if calls++; calls > 2 {
			return errStop
		}
		return nil
	})
	if !errors.Is(err, errStop) {
		t.Errorf("Report = %v, want the error that its callback returned", err)
	}
	must(t, env.Close())
	_, err = env.Report(false, nil)
	if _, ok := errors.AsType[*storage.ClosedError](err); !ok {
		t.Errorf("Report after Close = %v, want *ClosedError", err)
	}
}
