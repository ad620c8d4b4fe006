package bundle_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/attachment"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/storage"
)

// changeExtension adds, renames or deletes extensions whose names resemble the syntax of lists.
func changeExtension(random *rand.Rand, s *bundle.Store, tx *storage.WriteTx) (err error) {
	parts := []string{",", `"`, `\`, "]", "a", "A", "İ", "ä", "Ä", `,{"Name":"`, strings.Repeat("x", 300)}
	name := func() string { return parts[random.IntN(len(parts)-1)] + append(parts, "")[random.IntN(len(parts)+1)] }
	switch n := random.IntN(7); n {
	case 3:
		_, err = s.DeleteAttachment(tx, "d", name(), docstore.Any())
	case 4:
		_, err = s.MoveAttachment(tx, bundle.AttachmentTransfer{DocumentID: "d", Name: name(), ToID: "D", ToName: name()})
		if errors.As(err, new(*attachment.MissingError)) || fault.Of(err) == fault.Conflict {
			return nil
		}
	case 5:
		ops := make([]counter.Op, 12)
		for i := range ops {
			ops[i] = counter.Op{Kind: counter.OpKind(random.IntN(int(counter.Merge))), Name: name()}
		}
		_, err = s.ChangeCounters(tx, "d", ops)
	case 6:
		all := []bundle.SeriesRange{{From: timeseries.InstantMin, To: timeseries.InstantMax}}
		_, err = s.ChangeSeries(tx, bundle.SeriesChange{ID: "d", Name: name(), Deletes: all})
	default:
		err = extensionKinds()[n].add(s, tx, name())
	}
	return err
}

func changeExtensions(random *rand.Rand, s *bundle.Store, tx *storage.WriteTx, count int) error {
	_, err := s.WithDeferredLists(tx, func() (err error) {
		for i := 0; i < count && err == nil; i++ {
			err = changeExtension(random, s, tx)
		}
		return err
	})
	return err
}

// checkLists compares the lists of "d" with its rows, and returns its attachment list.
func (r *replica) checkLists(t *testing.T) (attachments string) {
	t.Helper()
	r.view(t, func(tx *storage.ReadTx) {
		doc, _, _ := r.store.Get(tx, "d")
		rows, _ := r.store.ExistingExtensions(tx, []byte("d"))
		rows.Attachments, _ = r.store.AttachmentList(tx, []byte("d"))
		if got, want := fmt.Sprintf("%s", doc.Extensions), fmt.Sprintf("%s", rows); got != want {
			t.Fatalf("got the lists\n%s, want\n%s", got, want)
		}
		attachments = string(rows.Attachments)
	})
	return attachments
}

func TestLists_MatchRowsAfterEdits(t *testing.T) {
	t.Parallel()
	seeds := uint64(5)
	if testing.Short() {
		seeds = 1
	}
	for seed := range seeds {
		random := rand.New(rand.NewPCG(seed, 1))
		l := link{from: newReplica(t, "A", databaseID), to: newReplica(t, "B", databaseID)}
		l.from.put(t, "d")
		for step := range 400 {
			count := 1
			if step%50 == 0 {
				count = 3 * bundle.ListUpdatesMax
			}
			l.from.update(t, func(tx *storage.WriteTx) error { return changeExtensions(random, l.from.store, tx, count) })
			if want := l.from.checkLists(t); step%5 == 0 {
				l.send(t)
				if got := l.to.checkLists(t); got != want {
					t.Fatalf("the replica has the attachments\n%s, want\n%s", got, want)
				}
			}
		}
		l.from.check(t)
		l.to.check(t)
	}
}

func TestLists_AreDerivedIfTheyNameMissingRows(t *testing.T) {
	t.Parallel()
	r := newReplica(t, "A", databaseID)
	names := slices.Sorted(slices.Values(shuffledNames(100)))
	list := []byte(`["` + strings.Join(names, `","`) + `"]`)
	r.update(t, func(tx *storage.WriteTx) (err error) {
		d := docstore.Document{ID: "d", ChangeVector: "A:1-" + databaseID}
		d.Extensions = docstore.Extensions{Counters: list, TimeSeries: list}
		if d.Data, err = jsondoc.Parse([]byte(`{}`)); err != nil {
			return err
		}
		return r.store.PutVerbatim(tx, d, nil, true)
	})
	for _, kind := range extensionKinds() {
		kind.addAll(t, r, names[0])
	}
	r.checkLists(t)
}

func TestLists_AreNotDerivedForEachAddition(t *testing.T) {
	const existing, runs = 500, 10
	for _, kind := range extensionKinds() {
		r := newReplica(t, "A", databaseID)
		r.put(t, "d")
		names := shuffledNames(existing + runs + 1)
		kind.addAll(t, r, names[:existing]...)
		next := existing
		allocs := testing.AllocsPerRun(runs, func() {
			kind.addAll(t, r, names[next])
			next++
		})
		if allocs >= existing {
			t.Errorf("adding to %d %s allocates %v times", existing, kind.name, allocs)
		}
	}
}

func TestApply_WritesOnlyChangedAttachments(t *testing.T) {
	t.Parallel()
	l := link{from: newReplica(t, "A", databaseID), to: newReplica(t, "B", databaseID)}
	l.from.put(t, "d")
	var etags []int64
	for _, name := range []string{"a", "b"} {
		extensionKinds()[0].addAll(t, l.from, name)
		l.send(t)
		l.to.view(t, func(tx *storage.ReadTx) {
			a, _, _ := l.to.store.Attachment(tx, "d", "a")
			etags = append(etags, a.Etag)
		})
	}
	if etags[0] == 0 || etags[1] != etags[0] {
		t.Errorf("the unchanged attachment had the etags %v", etags)
	}
}
