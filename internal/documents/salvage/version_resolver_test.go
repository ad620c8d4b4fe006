package salvage_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/salvage"
)

// resolveNaively returns the disposition of each version, by applying the rules literally.
func resolveNaively(versions []salvage.Version) []string {
	results := make([]string, len(versions))
	better := func(i, best int) bool { return best < 0 || versions[i].Etag > versions[best].Etag }
	for _, id := range []string{"a", "b", "c", "d"} {
		live, remains, tombstone := -1, -1, int64(-1)
		for i, v := range versions {
			switch {
			case v.ID != id:
			case v.Tombstone:
				tombstone = max(tombstone, v.Etag)
			case v.Unused:
				if better(i, remains) {
					remains = i
				}
			case better(i, live):
				live = i
			}
		}
		switch {
		case remains >= 0 && (live < 0 || versions[remains].Etag > versions[live].Etag):
			results[remains] = "deleted"
			if live >= 0 && tombstone < versions[live].Etag {
				results[live] = "document"
			}
		case live >= 0 && tombstone > versions[live].Etag:
			results[live] = "deleted"
		case live >= 0:
			results[live] = "document"
		}
	}
	return results
}

func TestVersionResolver_MatchesRules(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		versions := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) salvage.Version {
			v := salvage.Version{
				ID: rapid.SampledFrom([]string{"a", "b", "c", "d"}).Draw(t, "id"), Etag: rapid.Int64Range(1, 12).Draw(t, "etag") * 2,
				Tombstone: rapid.Bool().Draw(t, "tombstone"), Unused: rapid.Bool().Draw(t, "unused"),
			}
			if v.Tombstone {
				v.Etag++ // tombstones and documents never share an etag
			}
			return v
		}), 0, 30).Draw(t, "versions")
		rowsMax := rapid.SampledFrom([]int{1, 2, 3, 7, 1000}).Draw(t, "rows in memory")
		got, err := salvage.Resolve(versions, rowsMax, salvage.TempFile{FS: memfs.New(), Name: "rows.tmp"})
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(got, resolveNaively(versions)); diff != "" {
			t.Fatalf("dispositions differ (-got +want):\n%s", diff)
		}
	})
}
