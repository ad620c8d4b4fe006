package docstore_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

func (f *fixture) nextHiLo(r docstore.HiLoRequest) (got docstore.HiLoRange, err error) {
	f.t.Helper()
	f.MustUpdate(f.t, func(tx *storage.WriteTx) error {
		got, err = f.store.HiLo().Next(tx, r)
		return nil
	})
	return got, err
}

// wantRange requests a range, checks that it runs from low to high, and returns it.
func (f *fixture) wantRange(r docstore.HiLoRequest, low, high int64) docstore.HiLoRange {
	f.t.Helper()
	got, err := f.nextHiLo(r)
	if err != nil || got.Low != low || got.High != high || got.Size != high-low+1 || !got.At.Equal(f.now.Truncate(100*time.Nanosecond)) {
		f.t.Errorf("%+v: got %+v, %v, want %d to %d", r, got, err, low, high)
	}
	return got
}

func (f *fixture) returnHiLo(tag string, lastUsed, rangeHigh int64) {
	f.t.Helper()
	f.MustUpdate(f.t, func(tx *storage.WriteTx) error { return f.store.HiLo().Return(tx, tag, lastUsed, rangeHigh) })
}

func TestNextHiLo_PreservesOtherProperties(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.wantRange(docstore.HiLoRequest{Tag: "users"}, 1, 32)
	if got := f.documentJSON("raven/hilo/USERS"); !strings.HasPrefix(got, `{"Max":32,"@metadata":{"@collection":"@hilo",`) {
		t.Errorf("HiLo document = %s, want the new Max, and any existing properties unchanged", got)
	}
	// Other properties and metadata are preserved, and the document still has no collection.
	f.mustPut("Raven/Hilo/orders", `{"note":"mine","Max":64,"@metadata":{"Raven-Node-Type":null,"k":1}}`)
	f.wantRange(docstore.HiLoRequest{Tag: "orders"}, 65, 96)
	if got := f.documentJSON("Raven/Hilo/orders"); !strings.HasPrefix(got, `{"note":"mine","Max":96,"@metadata":{"Raven-Node-Type":null,"k":1,"@change-vector":`) {
		t.Errorf("HiLo document = %s, want the new Max, and any existing properties unchanged", got)
	}
}

func TestNextHiLo_AdaptsSizeToUsage(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("Raven/Hilo/users", `{"Max":64,"@metadata":{"@collection":"@hilo"}}`)
	r := f.wantRange(docstore.HiLoRequest{Tag: "users", LastRangeAt: time.Date(1, 2, 1, 0, 0, 0, 0, time.UTC)}, 65, 96)
	f.now = f.now.Add(time.Second)
	r = f.wantRange(docstore.HiLoRequest{Tag: "users", LastSize: r.Size, LastRangeAt: r.At, LastMax: r.High}, 97, 160)
	f.now = f.now.Add(time.Minute) // between the thresholds, so the size stays
	r = f.wantRange(docstore.HiLoRequest{Tag: "users", LastSize: r.Size, LastRangeAt: r.At, LastMax: r.High}, 161, 224)
	f.now = f.now.Add(time.Hour)
	f.wantRange(docstore.HiLoRequest{Tag: "users", LastSize: r.Size, LastRangeAt: r.At, LastMax: r.High}, 225, 256)
}

func TestNextHiLo_StartsAboveClientMaxAndZero(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.wantRange(docstore.HiLoRequest{Tag: "users"}, 1, 32)
	f.mustPut("Raven/Hilo/users", `{"Max":10,"@metadata":{"@collection":"@hilo"}}`) // a user lowered Max
	f.wantRange(docstore.HiLoRequest{Tag: "users", LastMax: 32}, 33, 64)
	f.mustPut("Raven/Hilo/users", `{"Max":-5,"@metadata":{"@collection":"@hilo"}}`)
	f.wantRange(docstore.HiLoRequest{Tag: "users", LastMax: -9}, 1, 32)
}

func TestNextHiLo_RejectsInvalidDocumentsAndTags(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	wantHiLoError := func(text string) {
		t.Helper()
		f.mustPut("Raven/Hilo/users", text)
		_, err := f.nextHiLo(docstore.HiLoRequest{Tag: "users"})
		if !errors.As(err, new(*docstore.HiLoError)) || fault.Of(err) != fault.Invalid {
			t.Errorf("%s: got error %v, want a *HiLoError", text, err)
		}
	}
	wantHiLoError(`{}`)
	wantHiLoError(`{"Max":"32"}`)
	wantHiLoError(`{"Max":1.5}`)
	wantHiLoError(`{"Max":9223372036854775807}`)
	wantHiLoError(`{"Max":9223372036854775776}`)
	f.mustPut("Raven/Hilo/users", `{"Max":9223372036854775775}`) // MaxInt64-32, which leaves exactly one range
	f.wantRange(docstore.HiLoRequest{Tag: "users"}, math.MaxInt64-31, math.MaxInt64)
	for _, tag := range []string{"", "a\\b", strings.Repeat("t", 600)} {
		if _, err := f.nextHiLo(docstore.HiLoRequest{Tag: tag}); !errors.As(err, new(*docstore.InvalidIDError)) {
			t.Errorf("tag %.10q: got error %v, want an *InvalidIDError", tag, err)
		}
	}
}

// The ID of the HiLo document ends with a slash here. Put normally appends a number to such an ID.
// That must not happen to this one, or each request would create a new document and start at 1
// again.
func TestNextHiLo_AcceptsTagsWithSeparators(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.wantRange(docstore.HiLoRequest{Tag: "users/"}, 1, 32)
	f.wantRange(docstore.HiLoRequest{Tag: "users/"}, 33, 64)
}

// The last issued range is 33 to 64. Each case gives the arguments lastUsed and rangeHigh of
// HiLoAllocator.Return, and the expected Max afterwards. Only the last case is accepted.
func TestReturnHiLo_AcceptsOnlyLastIssuedRange(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("Raven/Hilo/users", `{"Max":32,"note":1,"@metadata":{"@collection":"@hilo"}}`)
	f.wantRange(docstore.HiLoRequest{Tag: "users"}, 33, 64)
	checkReturn := func(lastUsed, rangeHigh int64, wantMax string) {
		t.Helper()
		before := f.stats().LastEtag
		f.returnHiLo("users", lastUsed, rangeHigh)
		if wrote := f.stats().LastEtag > before; wrote != (wantMax == "34") {
			t.Errorf("Return(%d, %d): wrote = %v, want a write only if Max changes", lastUsed, rangeHigh, wrote)
		}
		if got := f.documentJSON("Raven/Hilo/users"); !strings.HasPrefix(got, `{"Max":`+wantMax+`,"note":1,`) {
			t.Errorf("return %d of %d: got %s, want Max %s", lastUsed, rangeHigh, got, wantMax)
		}
	}
	checkReturn(34, 96, "64") // the range is not the last one issued
	checkReturn(34, 32, "64")
	checkReturn(20, 32, "64")
	checkReturn(64, 64, "64") // no unused numbers
	checkReturn(99, 64, "64") // lastUsed is outside the range
	checkReturn(-1, 64, "64")
	checkReturn(34, 64, "34")
	f.wantRange(docstore.HiLoRequest{Tag: "users"}, 35, 66)
	f.returnHiLo("nobody", 1, 32) // a tag without a document
	if got := f.documentJSON("Raven/Hilo/nobody"); got != "" {
		t.Errorf("got %s, want no document", got)
	}
}

func TestReturnHiLo_IgnoresRepeatedRequest(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.wantRange(docstore.HiLoRequest{Tag: "users", LastSize: 64, LastRangeAt: f.now.Add(-time.Minute)}, 1, 64)
	f.returnHiLo("users", 32, 64)
	f.wantRange(docstore.HiLoRequest{Tag: "users"}, 33, 64) // Another client gets a range with the same High.
	f.returnHiLo("users", 32, 64)
	f.wantRange(docstore.HiLoRequest{Tag: "users"}, 65, 96)
}

// A range cannot be returned if the Max in the HiLo document was stored by an ordinary put, as an
// import does, and not by this store's allocator.
func TestReturnHiLo_IgnoresRangeIssuedElsewhere(t *testing.T) {
	f := newFixture(t)
	defer f.checkAndClose()
	f.mustPut("Raven/Hilo/users", `{"Max":32,"@metadata":{"@collection":"@hilo"}}`)
	f.returnHiLo("users", 1, 32)
	f.wantRange(docstore.HiLoRequest{Tag: "users"}, 33, 64)

	// Simulate the import of a HiLo document from another database that has issued the same
	// numbers. The range 33 to 64 can then no longer be returned.
	f.mustPut("Raven/Hilo/users", `{"Max":64,"@metadata":{"@collection":"@hilo"}}`)
	f.returnHiLo("users", 40, 64)
	f.wantRange(docstore.HiLoRequest{Tag: "users"}, 65, 96)
}

// A database that is replicated accepts no returned range, and ignores a lowered Max. It counts as
// replicated if it is in a group, replicates with an external database, or has received writes from
// another node ("former group").
func TestHiLo_ReplicaNeverRepeatsItsNumbers(t *testing.T) {
	for name, replicate := range map[string]func(*fixture){
		"group":    func(f *fixture) { f.store.Configure(func(cfg *docpolicy.Config) { cfg.HasOtherReplicas = true }) },
		"external": func(f *fixture) { f.store.Configure(func(cfg *docpolicy.Config) { cfg.HasExternalPeers = true }) },
		"former group": func(f *fixture) {
			other := changevector.Vector{{Tag: "Z", Etag: 1, DatabaseID: strings.Repeat("z", 22)}}
			f.MustUpdate(f.t, func(tx *storage.WriteTx) error { return f.store.AdvanceKnown(tx, other) })
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			defer f.checkAndClose()
			replicate(f)
			f.wantRange(docstore.HiLoRequest{Tag: "users"}, 1, 32)
			f.returnHiLo("users", 1, 32) // ignored, because the client may have got these numbers from another node
			f.wantRange(docstore.HiLoRequest{Tag: "users"}, 33, 64)

			// Simulate a node of an earlier build that accepts a returned range, and so lowers Max.
			f.mustPut("Raven/Hilo/users", `{"Max":33,"@metadata":{"@collection":"@hilo"}}`)
			f.wantRange(docstore.HiLoRequest{Tag: "USERS"}, 65, 96)
		})
	}
}
