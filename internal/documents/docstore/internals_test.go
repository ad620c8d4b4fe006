package docstore_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

const (
	databaseID      = "2ZYfAzcv8Ee+U/12oFmTJQ"
	otherDatabaseID = "AAAAAzcv8Ee+U/12oFmTJQ"
)

// newBareStore returns a store without a fixture, for the methods that need no transaction.
func newBareStore(now func() time.Time) *docstore.Store {
	return docstore.New(docstore.Options{NodeTag: "A", DatabaseID: databaseID, Now: now, Rand: rand.New(rand.NewPCG(1, 2))})
}

// Fold converts to lower case with Unicode's simple case mapping (UnicodeData.txt). It does not use
// the full case mapping, which can depend on the context and turn one character into several.
func TestFold(t *testing.T) {
	check := func(in, want string) {
		t.Helper()
		if got := docstore.Fold(in); got != want {
			t.Errorf("Fold(%q) = %q, want %q", in, got, want)
		}
	}
	check("", "")
	check("Users/1-A", "users/1-a")
	check("@[`{Z", "@[`{z") // the ASCII neighbors of the letters are unchanged
	check("ÉCOLE/Ω", "école/ω")
	check("Straße", "straße") // simple mapping: each character maps to one character
	check("İ", "i")           // only the full mapping keeps the dot
	check("ΟΔΟΣ", "οδοσ")     // no final sigma, which would depend on the context
	check("Ⱥ", "ⱥ")           // grows from two bytes to three

	check("A\ua7dc", "a\ua7dc") // Unicode 16.0 added this capital, so stored keys have it unchanged.
}

func TestFold_IsIdempotentAndGrowsByHalfAtMost(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := rapid.String().Draw(t, "s")
		once := docstore.Fold(s)
		if twice := docstore.Fold(once); twice != once {
			t.Fatalf("Fold(%q) = %q, folded again = %q, want them equal", s, once, twice)
		}
		if 2*len(once) > 3*len(s) {
			t.Fatalf("Fold(%q) grew from %d to %d bytes, want at most 1.5 times", s, len(s), len(once))
		}
	})
}

// appendVector has a fast path that does not parse. Its result must equal the result of
// changevector.Vector.With.
func TestAppendVector_MatchesVectorWith(t *testing.T) {
	store := newBareStore(time.Now)
	rapid.Check(t, func(t *rapid.T) {
		var v changevector.Vector
		for range rapid.IntRange(0, 3).Draw(t, "entries") {
			tag := rapid.SampledFrom([]string{"A", "B", "AB", "RAFT"}).Draw(t, "tag")
			id := rapid.SampledFrom([]string{databaseID, otherDatabaseID}).Draw(t, "id")
			v = v.With(tag, rapid.Int64Range(0, 1<<40).Draw(t, "etag"), id)
		}
		etag := rapid.Int64Range(1, 1<<40).Draw(t, "new etag")
		got, err := store.AppendVector(v.String(), etag)
		if want := v.With("A", etag, databaseID).String(); err != nil || got != want {
			t.Fatalf("%s at %d: got %q, %v, want %q", v, etag, got, err, want)
		}
	})
}

func TestAppendVector_RejectsCorruptVector(t *testing.T) {
	if got, err := newBareStore(time.Now).AppendVector("A:7-short", 8); err == nil {
		t.Errorf("got %q, want an error", got)
	}
}

func TestTicks_RoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const year1, year9999 = -62135596800, 253402300799
		at := time.Unix(rapid.Int64Range(year1, year9999).Draw(t, "seconds"), rapid.Int64Range(0, 999999999).Draw(t, "ns"))
		stored := docstore.TicksToTime(docstore.TimeToTicks(at))
		if want := at.UTC().Truncate(100 * time.Nanosecond); !stored.Equal(want) {
			t.Fatalf("%v was stored as %v, want it truncated to 100 ns", at, stored)
		}
	})
}

func TestFlags_String(t *testing.T) {
	check := func(in docstore.Flags, want string) {
		t.Helper()
		if got := in.String(); got != want {
			t.Errorf("%b: got %q, want %q", in, got, want)
		}
	}
	check(0, "")
	check(docstore.HasAttachments, "HasAttachments")
	check(docstore.HasRevisions|docstore.Revision, "HasRevisions, Revision")
	check(docstore.Reverted|docstore.FromClusterTransaction, "FromClusterTransaction, Reverted")
}

// Each case gives the size of the client's last range, how long ago it was issued, and the expected
// size of the next range.
func TestHiLoSize(t *testing.T) {
	now := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	check := func(lastSize int64, ago time.Duration, want int64) {
		t.Helper()
		got := docstore.NextHiLoSize(docstore.HiLoRequest{LastSize: lastSize, LastRangeAt: now.Add(-ago)}, now)
		if got != want {
			t.Errorf("NextHiLoSize after a range of %d issued %v ago = %d, want %d", lastSize, ago, got, want)
		}
	}
	const longAgo = 50000 * time.Hour
	check(0, longAgo, 32) // the first range
	check(0, 0, 32)
	check(32, time.Second, 64) // the last range was used up quickly
	check(64, docstore.HiLoGrowThreshold-1, 128)
	check(64, docstore.HiLoGrowThreshold, 64) // between the thresholds
	check(64, docstore.HiLoShrinkThreshold, 64)
	check(64, docstore.HiLoShrinkThreshold+1, 32)
	check(32, longAgo, 32)       // never below the initial size
	check(5, time.Second, 64)    // a smaller size is raised to the initial size first
	check(-7, time.Second, 32)   // a negative size counts as none
	check(1<<20, 0, 1<<20)       // never above the maximum
	check(1<<62, 0, 1<<20)       // a larger size is capped
	check(1<<62, longAgo, 1<<19) // the cap applies before the size is halved
	check(64, -time.Hour, 128)   // the clock was set back
}
