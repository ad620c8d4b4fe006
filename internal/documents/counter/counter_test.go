package counter_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/storage"
)

// TestStore_MatchesMap compares the counters of several documents with a map. One document ID is a
// prefix of the others, so that their rows are neighbors in the table. The counter names are padded
// to up to about 180 bytes, so that the counters fill several groups.
func TestStore_MatchesMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newReplica(t, "A-x")
		documents := []string{"users/1", "users/10", "users/1\x01"}
		model := map[string]map[string]int64{} // by document, then by lower-case name
		for _, d := range documents {
			model[d] = map[string]int64{}
		}
		documentGen := rapid.SampledFrom(documents)
		nameGen := rapid.Custom(func(t *rapid.T) string {
			n := rapid.IntRange(0, 60).Draw(t, "name")
			return fmt.Sprintf("%c%d%s", 'a'+n%3, n, strings.Repeat("-", n*3))
		})
		t.Repeat(map[string]func(*rapid.T){
			"increment": func(t *rapid.T) {
				d, n, v := documentGen.Draw(t, "document"), nameGen.Draw(t, "name"), rapid.Int64Range(-100, 100).Draw(t, "delta")
				_, existed := model[d][n]
				model[d][n] += v
				out := r.mustDo(t, d, counter.Op{Kind: counter.Increment, Name: strings.ToUpper(n), Value: v})
				if out.Existed != existed || !out.Exists || out.Total != model[d][n] || out.Etag != r.lastEtag {
					t.Fatalf("document %q, counter %q: got outcome %+v; want Existed as in the model, and the model's total with the last etag (increment), or !Exists and Changed == Existed (delete)", d, n, out)
				}
				// Readers of the change feed find a change by the etag of its group, so the stored
				// group must have the etag of this write.
				r.MustView(t, func(tx storage.Tx) {
					if c, _, err := r.store.Get(tx, []byte(d), n); err != nil || c.Etag != r.lastEtag || c.ChangeVector != out.ChangeVector {
						t.Fatalf("Get(%q, %q) = %+v, %v, want the etag and change vector of %+v", d, n, c, err, out)
					}
				})
			},
			"put many": func(t *rapid.T) {
				d := documentGen.Draw(t, "document")
				for range 40 {
					n := nameGen.Draw(t, "name")
					r.mustDo(t, d, counter.Op{Kind: counter.Put, Name: n, Value: 7})
					model[d][n] = 7
				}
			},
			"delete": func(t *rapid.T) {
				d, n := documentGen.Draw(t, "document"), nameGen.Draw(t, "name")
				_, existed := model[d][n]
				if out := r.mustDo(t, d, counter.Op{Kind: counter.Delete, Name: n}); out.Existed != existed || out.Exists || out.Changed != existed {
					t.Fatalf("document %q, counter %q: got outcome %+v; want Existed as in the model, and the model's total with the last etag (increment), or !Exists and Changed == Existed (delete)", d, n, out)
				}
				delete(model[d], n)
			},
			"drop": func(t *rapid.T) {
				d := documentGen.Draw(t, "document")
				if err := r.Update(func(tx *storage.WriteTx) error { return r.store.Drop(tx, []byte(d)) }); err != nil {
					t.Fatal(err)
				}
				clear(model[d])
				if len(r.allWithDeleted(t, d)) > 0 {
					t.Fatalf("%q has counters after they were dropped", d)
				}
			},
			"reopen": func(t *rapid.T) { r.reopen(t) },
			"":       func(t *rapid.T) { wantCounters(t, r, model) },
		})
		r.close(t)
	})
}

// wantCounters checks that the store is consistent, and that All yields exactly the model's
// counters, sorted by lower-case name.
func wantCounters(t *rapid.T, r *replica, model map[string]map[string]int64) {
	t.Helper()
	r.MustView(t, func(tx storage.Tx) {
		for err := range r.store.Check(tx, r.lastEtag) {
			t.Error(err)
		}
		for d, counters := range model {
			got, order := map[string]int64{}, []string(nil)
			for c, err := range r.store.All(tx, []byte(d)) {
				if err != nil {
					t.Fatal(err)
				}
				key := strings.ToLower(c.Name)
				got[key] = c.Total
				order = append(order, key)
			}
			if diff := cmp.Diff(counters, got); diff != "" || !slices.Equal(order, slices.Sorted(maps.Keys(counters))) {
				t.Fatalf("counters of %q (-want +got): %s; order is %q, want sorted", d, diff, order)
			}
		}
	})
}

// A counter cannot overflow in either direction, and a rejected increment has no effect.
func TestIncrement_RejectsOverflow(t *testing.T) {
	for _, bound := range []int64{math.MaxInt64, math.MinInt64} {
		r := newReplica(t, "A-x")
		outward, inward := int64(1), int64(-1)
		if bound < 0 {
			outward, inward = inward, outward
		}
		r.mustDo(t, "d", counter.Op{Kind: counter.Increment, Name: "n", Value: bound})
		_, err := r.do(t, "d", counter.Op{Kind: counter.Increment, Name: "n", Value: outward})
		if overflow, ok := errors.AsType[*counter.OverflowError](err); !ok || overflow.Value != bound || overflow.Delta != outward {
			t.Fatalf("increment past the bound = %v, want an *OverflowError with the value and the delta", err)
		}
		if out := r.mustDo(t, "d", counter.Op{Kind: counter.Increment, Name: "n", Value: inward}); out.Total != bound+inward {
			t.Fatalf("total = %d, want the sum of the accepted increments, or the nearest bound of int64 if that sum is out of range", out.Total)
		}
		r.close(t)
	}
}

// Two replicas that each stay in range can overflow together. The total then saturates, and is
// exact again once it is back in range.
func TestMerge_SaturatesOnOverflow(t *testing.T) {
	a, b := newReplica(t, "A-x"), newReplica(t, "B-y")
	a.mustDo(t, "d", counter.Op{Kind: counter.Increment, Name: "n", Value: math.MaxInt64})
	b.mustDo(t, "d", counter.Op{Kind: counter.Increment, Name: "n", Value: 10})
	for _, c := range b.allWithDeleted(t, "d") {
		if out := a.mustDo(t, "d", counter.Op{Kind: counter.Merge, Name: c.Name, Parts: c.Parts}); out.Total != math.MaxInt64 {
			t.Fatalf("total = %d, want the sum of the accepted increments, or the nearest bound of int64 if that sum is out of range", out.Total)
		}
	}
	if _, err := a.do(t, "d", counter.Op{Kind: counter.Increment, Name: "n", Value: 1}); err == nil {
		t.Fatal("an increment further out of range was accepted")
	}
	if out := a.mustDo(t, "d", counter.Op{Kind: counter.Increment, Name: "n", Value: -15}); out.Total != math.MaxInt64-5 {
		t.Fatalf("total = %d, want the sum of the accepted increments, or the nearest bound of int64 if that sum is out of range", out.Total)
	}
	a.close(t)
	b.close(t)
}

// Invalid names and invalid parts are rejected before anything is written.
func TestDo_RejectsInvalidOps(t *testing.T) {
	r := newReplica(t, "A-x")
	wantRejected := func(op counter.Op) {
		t.Helper()
		if _, err := r.do(t, "d", op); err == nil || r.lastEtag != 0 {
			t.Errorf("%+v was accepted or used an etag, want it rejected", op)
		}
	}
	wantRejected(counter.Op{Kind: counter.Increment})               // no name
	wantRejected(counter.Op{Kind: counter.Increment, Name: "\xff"}) // not UTF-8
	wantRejected(counter.Op{Kind: counter.Put, Name: strings.Repeat("x", counter.NameBytesMax+1)})
	wantRejected(counter.Op{Kind: counter.Merge, Name: "n"}) // no parts
	// First is above Last.
	wantRejected(counter.Op{Kind: counter.Merge, Name: "n", Parts: counter.Parts{{Copy: "B-y", First: 2, Last: 1}}})
	// Removed is above Last.
	wantRejected(counter.Op{Kind: counter.Merge, Name: "n", Parts: counter.Parts{{Copy: "B-y", First: 1, Last: 1, Removed: 2}}})
	// The parts are not sorted.
	wantRejected(counter.Op{Kind: counter.Merge, Name: "n", Parts: counter.Parts{{Copy: "C", First: 1, Last: 1}, {Copy: "B", First: 1, Last: 1}}})
	if out := r.mustDo(t, "d", counter.Op{Kind: counter.Delete, Name: strings.Repeat("x", 5000)}); out.Changed {
		t.Error("deleting an invalid name changed something")
	}
	// The longest valid name, which grows to 768 bytes in lower case.
	r.mustDo(t, "d", counter.Op{Kind: counter.Increment, Name: strings.Repeat("Ⱥ", counter.NameBytesMax/2), Value: 1})
	r.close(t)
}

// Replicas that created the same counter in different casings agree on one of them.
func TestMerge_AgreesOnTheName(t *testing.T) {
	a, b := newReplica(t, "A-x"), newReplica(t, "B-y")
	a.mustDo(t, "d", counter.Op{Kind: counter.Increment, Name: "likes"})
	b.mustDo(t, "d", counter.Op{Kind: counter.Increment, Name: "Likes"})
	send := func(from, to *replica) {
		for _, c := range from.allWithDeleted(t, "d") {
			to.mustDo(t, "d", counter.Op{Kind: counter.Merge, Name: c.Name, Parts: c.Parts})
		}
	}
	send(a, b)
	send(b, a)
	if x, y := a.allWithDeleted(t, "d")[0].Name, b.allWithDeleted(t, "d")[0].Name; x != y {
		t.Errorf("the replicas name the counter %q and %q, want the same casing", x, y)
	}
	a.close(t)
	b.close(t)
}

// FuzzDecodeGroup checks that decoding a group never panics, and that a group which has been
// decoded and encoded once encodes to the same bytes again.
func FuzzDecodeGroup(f *testing.F) {
	for _, seed := range []string{"\x01\x03A-x\x0b\x05likes\x00\x01\x00\x02\x00", "\x01\x03A-x\x0c\x05likes\x00\x01\x00\x02\x01\x02"} {
		if _, ok := counter.ReencodeGroup([]byte(seed)); !ok {
			f.Errorf("the seed %x does not decode", seed)
		}
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, field []byte) {
		encoded, ok := counter.ReencodeGroup(field)
		if !ok {
			return
		}
		if reencoded, ok := counter.ReencodeGroup(encoded); !ok || !bytes.Equal(reencoded, encoded) {
			t.Fatalf("input %x was encoded as %x, and that again as %x; want both encodings equal", field, encoded, reencoded)
		}
	})
}
