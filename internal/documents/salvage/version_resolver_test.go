package salvage_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/salvage"
)

// resolveNaively returns the disposition of each version, by applying literally the rules in the
// comment of versionResolver.resolve, except for the rule for conflicts.
func resolveNaively(versions []salvage.Version) []string {
	results := make([]string, len(versions))
	isNewer := func(i, best int) bool { return best < 0 || versions[i].Etag > versions[best].Etag }
	for _, id := range []string{"a", "b", "c", "d"} {
		newestInUse, newestUnused, tombstone := -1, -1, int64(-1)
		for i, v := range versions {
			switch {
			case v.ID != id:
			case v.Tombstone:
				tombstone = max(tombstone, v.Etag)
			case v.Unused:
				if isNewer(i, newestUnused) {
					newestUnused = i
				}
			case isNewer(i, newestInUse):
				newestInUse = i
			}
		}
		switch {
		case newestUnused >= 0 && (newestInUse < 0 || versions[newestUnused].Etag > versions[newestInUse].Etag):
			results[newestUnused] = "deleted"
			if newestInUse >= 0 && tombstone < versions[newestInUse].Etag {
				results[newestInUse] = "document"
			}
		case newestInUse >= 0 && tombstone > versions[newestInUse].Etag:
			results[newestInUse] = "deleted"
		case newestInUse >= 0:
			results[newestInUse] = "document"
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
