package verify

import (
	"testing"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/table/row"
	"github.com/zeebo/xxh3"
)

// Each case compares a row that has the given flags with one that has none. The whole flags field
// of a conflicting version is ignored, but only HasSchedule in a document, and nothing in a
// revision.
//
// The database sets HasSchedule without a new etag only on documents that an older release of
// Rookery wrote, so this test builds the rows by hand.
func TestDigest_IgnoresOnlyFlagsThatChangeWithoutAnEtag(t *testing.T) {
	digest := func(kind bundle.Kind, flags docrow.Flags) rowDigest {
		var fields [docrow.DocumentFields][]byte
		fields[docrow.FieldFlags] = docrow.AppendFlags(nil, flags, docrow.Extensions{})
		r, _, err := row.Decode(row.Append(nil, docrow.DocumentKind, fields[:]...))
		if err != nil {
			t.Fatal(err)
		}
		return digestRow(xxh3.New(), &bundle.Change{Kind: kind, Row: r})
	}
	for _, c := range []struct {
		kind      bundle.Kind
		flags     docrow.Flags
		wantMatch bool
	}{
		{bundle.Documents, docrow.HasSchedule, true},
		{bundle.Documents, docrow.HasRevisions, false},
		{bundle.Revisions, docrow.HasSchedule, false},
		{bundle.Conflicts, docrow.HasRevisions, true},
	} {
		if got := digest(c.kind, c.flags).matches(digest(c.kind, 0)); got != c.wantMatch {
			t.Errorf("%+v: matches() = %t, want the opposite", c, got)
		}
	}
}
