package changevector_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	cv "github.com/rookerydb/rookery/internal/base/changevector"
)

// testDatabaseID returns a valid database ID that is derived from name.
func testDatabaseID(name string) string {
	return (name + strings.Repeat("x", cv.DatabaseIDBytes))[:cv.DatabaseIDBytes]
}

// parseShort parses a vector in a short form such as "A:8 B:10", deriving each database ID from its
// tag.
func parseShort(t testing.TB, text string) cv.Vector {
	t.Helper()
	var long []string
	for entry := range strings.FieldsSeq(text) {
		tag, _, _ := strings.Cut(entry, ":")
		long = append(long, entry+"-"+testDatabaseID(tag))
	}
	v, err := cv.Parse(strings.Join(long, ", "))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestCompare_OrdersVectorsAndDetectsConflicts(t *testing.T) {
	check := func(a, b string, want cv.Order) {
		t.Helper()
		if got := cv.Compare(parseShort(t, a), parseShort(t, b)); got != want {
			t.Errorf("Compare(%s, %s) = %v, want %v", a, b, got, want)
		}
	}
	check("", "", cv.Equal)
	check("A:1", "A:1", cv.Equal)
	check("B:2 A:1", "A:1 B:2", cv.Equal)
	check("", "A:1", cv.Before)
	check("A:1", "", cv.After)
	check("A:8 B:10 C:34", "A:23 B:12 C:65", cv.Before)
	check("A:18 B:12 C:51", "A:23 B:12 C:65", cv.Before)
	check("A:18 B:12 C:65", "A:58 B:12 C:51", cv.Conflict)
	check("A:1022 B:391 C:1060", "A:1040 B:819 C:1007", cv.Conflict)
	check("A:1040 B:819 C:1060", "A:1022 B:391 C:1060", cv.After)
	check("A:1040 B:819 C:1060", "A:1040 B:819 C:1007", cv.After)
	check("A:1", "B:2", cv.Conflict)
	check("A:3 B:1", "A:1", cv.After)
	check("A:3 B:1", "B:2", cv.Conflict)
	check("A:3 B:3 C:5", "A:3 B:1", cv.After)
	check("A:3 B:3 C:5", "B:2", cv.After)
	check("A:8 B:5", "A:7 B:6", cv.Conflict)
	// A missing entry counts as etag 0.
	check("A:1 B:0", "A:1", cv.Equal)
	check("A:1", "A:1 B:0", cv.Equal)
}

func TestCompare_DistinguishesDatabasesAndTags(t *testing.T) {
	a := cv.Vector{}.With("A", 5, testDatabaseID("one"))
	b := cv.Vector{}.With("A", 5, testDatabaseID("two"))
	if got := cv.Compare(a, b); got != cv.Conflict {
		t.Errorf("one tag, two databases: got %v, want conflict", got)
	}
	c := cv.Vector{}.With("RAFT", 5, testDatabaseID("one"))
	if got := cv.Compare(a, c); got != cv.Conflict {
		t.Errorf("two tags, one database: got %v, want conflict", got)
	}
}

func TestWith_SetsEntryWithoutChangingReceiver(t *testing.T) {
	check := func(v, tag string, etag int64, want string) {
		t.Helper()
		before := parseShort(t, v)
		if diff := cmp.Diff(parseShort(t, want), before.With(tag, etag, testDatabaseID(tag))); diff != "" {
			t.Errorf("%s with %s:%d: (-want +got)\n%s", v, tag, etag, diff)
		}
		if diff := cmp.Diff(parseShort(t, v), before); diff != "" {
			t.Errorf("%s with %s:%d changes its receiver: %s", v, tag, etag, diff)
		}
		if got := before.With(tag, etag, testDatabaseID(tag)).Etag(tag, testDatabaseID(tag)); got != etag {
			t.Errorf("%s with %s:%d: Etag = %d, want the etag that was set", v, tag, etag, got)
		}
	}
	check("", "A", 1, "A:1")
	check("A:1", "A", 2, "A:2")
	check("A:3", "A", 2, "A:2")
	check("B:1", "A", 2, "A:2 B:1")
	check("A:1 C:3", "B", 2, "A:1 B:2 C:3")
	check("A:1 B:9 C:3", "B", 2, "A:1 B:2 C:3")
	if got := parseShort(t, "A:1").Etag("B", testDatabaseID("B")); got != 0 {
		t.Errorf("a missing entry has etag %d, want 0", got)
	}
}

func TestOrder_String(t *testing.T) {
	got := fmt.Sprint(cv.Equal, cv.Before, cv.After, cv.Conflict)
	if want := "equal before after conflict"; got != want {
		t.Errorf("names of the orders = %s, want %s", got, want)
	}
}

// model is a simple representation of a vector: a map from tag and database ID to etag, without
// zeros.
type model map[string]int64

func toModel(v cv.Vector) model {
	m := model{}
	for _, e := range v {
		if e.Etag > 0 {
			m[e.Tag+e.DatabaseID] = e.Etag
		}
	}
	return m
}

// isIncludedIn reports whether other includes all writes of m.
func (m model) isIncludedIn(other model) bool {
	for writer, etag := range m {
		if etag > other[writer] {
			return false
		}
	}
	return true
}

func drawVector(t *rapid.T, label string) cv.Vector {
	var v cv.Vector
	for range rapid.IntRange(0, 6).Draw(t, label) {
		tag := rapid.SampledFrom([]string{"A", "B", "C", "RAFT"}).Draw(t, "tag")
		database := rapid.SampledFrom([]string{"one", "two"}).Draw(t, "database")
		v = v.With(tag, rapid.Int64Range(0, 3).Draw(t, "etag"), testDatabaseID(database))
	}
	return v
}

func TestCompare_MatchesModel(t *testing.T) {
	opposite := map[cv.Order]cv.Order{cv.Equal: cv.Equal, cv.Before: cv.After, cv.After: cv.Before, cv.Conflict: cv.Conflict}
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawVector(t, "a"), drawVector(t, "b")
		want := cv.Conflict
		switch ab, ba := toModel(a).isIncludedIn(toModel(b)), toModel(b).isIncludedIn(toModel(a)); {
		case ab && ba:
			want = cv.Equal
		case ab:
			want = cv.Before
		case ba:
			want = cv.After
		}
		if got := cv.Compare(a, b); got != want {
			t.Fatalf("Compare(%s, %s) = %v, want %v", a, b, got, want)
		}
		if got := cv.Compare(b, a); got != opposite[want] {
			t.Fatalf("Compare(%s, %s) = %v, want the opposite of %v", b, a, got, want)
		}
	})
}

func TestMerge_AlgebraicLaws(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b, c := drawVector(t, "a"), drawVector(t, "b"), drawVector(t, "c")
		wantEqual := func(law string, x, y cv.Vector) {
			t.Helper()
			if x.String() != y.String() {
				t.Fatalf("Merge violates the law %s: %s differs from %s", law, x, y)
			}
		}
		ab := cv.Merge(a, b)
		wantEqual("commutativity", ab, cv.Merge(b, a))
		wantEqual("associativity", cv.Merge(ab, c), cv.Merge(a, cv.Merge(b, c)))
		wantEqual("idempotence", cv.Merge(a, a), a)
		wantEqual("absorption", cv.Merge(ab, a), ab)
		for _, part := range []cv.Vector{a, b} {
			if o := cv.Compare(part, ab); o != cv.Before && o != cv.Equal {
				t.Fatalf("%s compares as %v to the merge %s, want before or equal", part, o, ab)
			}
		}
		want := toModel(a)
		for writer, etag := range toModel(b) {
			want[writer] = max(want[writer], etag)
		}
		if diff := cmp.Diff(want, toModel(ab)); diff != "" {
			t.Fatalf("merge of %s and %s: (-want +got)\n%s", a, b, diff)
		}
	})
}

func BenchmarkCompare(b *testing.B) {
	x, y := parseShort(b, "A:1040 B:819 C:1060"), parseShort(b, "A:1040 B:820 C:1060")
	b.ReportAllocs()
	for b.Loop() {
		if cv.Compare(x, y) != cv.Before {
			b.Fatal("Compare returned the wrong order, want before")
		}
	}
}
