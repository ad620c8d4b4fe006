package bundle_test

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// links selects rows as package replication does. Unlike converge, it sends no row twice, and skips
// those whose writes the receiver knows, so a replica gets no second chance to accept one.
type links struct {
	replicas []*replica
	known    map[*replica]changevector.Vector
	isSent   map[sentRow]bool
}

type sentRow struct {
	from, to *replica
	etag     int64
}

func newLinks(replicas []*replica) *links {
	return &links{replicas: replicas, known: map[*replica]changevector.Vector{}, isSent: map[sentRow]bool{}}
}

// send sends up to directMax rows that the sender need not relay, or all rows if directMax is 0. It
// reports whether there were any.
func (l *links) send(t rapid.TB, from, to *replica, directMax int) bool {
	t.Helper()
	for _, r := range []*replica{from, to} {
		l.known[r] = changevector.Merge(l.known[r], r.knownVector(t))
	}
	tag, id := from.store.LastWriter()
	var items []encodedItem
	isComplete := true
	from.view(t, func(tx *storage.ReadTx) {
		for c, err := range from.store.Feed(tx, 0, bundle.ReplicatedKinds) {
			if err != nil {
				t.Fatal(err)
			}
			vector, err := changevector.Parse(string(c.VectorText()))
			item, ok, itemErr := from.store.MakeItem(tx, c)
			if err != nil || itemErr != nil {
				t.Fatal(err, itemErr)
			}
			row := sentRow{from: from, to: to, etag: c.Etag}
			isKnown := !c.IsLate() && changevector.ContainsLocalWrites(l.known[to], vector)
			isLateRevision := c.IsLate() && c.Kind == bundle.Revisions
			isDirect := isLateRevision || vector.Etag(tag, id) > l.known[to].Etag(tag, id)
			switch {
			case !ok || isKnown || l.isSent[row]:
			case directMax > 0 && (!isDirect || len(items) == directMax):
				isComplete = false
			default:
				l.isSent[row] = true
				items = append(items, bundle.AppendItem(nil, &item))
			}
		}
	})
	to.apply(t, items...)
	if isComplete {
		l.known[to] = changevector.Merge(l.known[to], l.known[from])
	}
	return len(items) > 0
}

// sendAll sends rows until no replica has new ones.
func (l *links) sendAll(t rapid.TB) {
	t.Helper()
	for range 20 {
		hasSent := false
		for _, from := range l.replicas {
			for _, to := range l.replicas {
				hasSent = from != to && l.send(t, from, to, 0) || hasSent
			}
		}
		if !hasSent {
			return
		}
	}
	t.Fatal("the replicas do not converge")
}

// importHistory imports a result of history as a dump does: first the document, then its revisions.
func (r *replica) importHistory(t rapid.TB, history []docstore.Document) {
	t.Helper()
	r.update(t, func(tx *storage.WriteTx) error {
		current := history[0]
		options := docstore.RestoreOptions{At: current.LastModified, HasRevisions: true}
		_, err := r.store.Put(tx, docstore.Put{ID: current.ID, Data: current.Data, Restore: options})
		for _, d := range slices.Backward(history) {
			if err == nil {
				in := docstore.RestoredRevision{ID: d.ID, ChangeVector: d.ChangeVector, At: d.LastModified, Data: d.Data}
				_, _, err = r.store.RestoreRevision(tx, in, nil)
			}
		}
		return err
	})
}

// checkRetention runs steps such as "0 put" or "2 send 1 3" on the document a, and checks that the
// replicas end up with the same history. The arguments of send are the receiver and directMax.
func checkRetention(t cleanupTB, keep int64, steps []string) {
	t.Helper()
	replicas := newReplicas(t)
	useNewestFormat(replicas)
	configureCollections(replicas, map[string]docpolicy.Revisions{"few": {Keep: &keep}})
	replicas[0].putInCollection(t, "a", "Few", 1)
	dump := replicas[0].history(t, "a")
	l := newLinks(replicas)
	for i, step := range steps {
		words := strings.Fields(step)
		number := func(i int) int {
			n, err := strconv.Atoi(words[i])
			if err != nil {
				t.Fatal(err)
			}
			return n
		}
		switch r := replicas[number(0)]; {
		case words[1] == "put":
			r.putInCollection(t, "a", "Few", i+2)
		case words[1] == "import":
			r.importHistory(t, dump)
		case words[1] == "upgrade":
			r.rebuildOrder(t, true)
		case words[1] == "send":
			l.send(t, r, replicas[number(2)], number(3))
		case words[1] == "increment" && r.exists(t, "a"):
			r.changeCounter(t, "a", counter.Op{Kind: counter.Increment, Name: fmt.Sprint("c", i), Value: 1})
		case words[1] == "export" && len(r.history(t, "a")) > 0:
			dump = r.history(t, "a")
		}
	}
	l.sendAll(t)
	for i, r := range replicas {
		r.check(t)
		if diff := cmp.Diff(r.revisions(t, "a"), replicas[0].revisions(t, "a")); diff != "" {
			t.Fatalf("revisions (-replica %d +replica 0):\n%s", i, diff)
		}
	}
}

// A version that was imported or merged has an old time, and replicas may save its revision under
// different keys. A retention record must still remove that revision from all replicas or from none.
func TestRetention_ConvergesWithImportedVersions(t *testing.T) {
	for name, test := range map[string]struct {
		keep  int64
		steps string
	}{
		"a record is replaced by one with an older time": {
			2, "1 put, 2 put, 2 import, 2 send 0 0, 1 put, 0 send 1 99, 1 send 2 99, 0 import",
		},
		"a kept version is the merge of two removed ones": {
			3, "2 import, 2 send 1 0, 0 send 1 0, 0 put, 2 send 0 99, 1 import, 0 send 1 0, 1 send 0 1, 0 put",
		},
		"the history would shrink below its limit": {
			2, "1 put, 2 put, 0 send 1 99, 2 import, 1 send 2 99, 2 send 1 2, 1 send 0 99, 2 send 1 99, 0 import",
		},
		"an upgrade derives a lower key": {
			2, "0 put, 0 import, 0 send 1 0, 0 send 2 0, 2 send 1 0, 1 upgrade, 1 put, 1 put",
		},
		"a counter is concurrent with the import": {
			3, "0 send 1 0, 1 send 2 0, 1 put, 1 send 0 0, 1 put, 0 increment, 2 put, 0 import, 2 send 0 3, 0 send 1 4, 1 send 2 99, 2 put",
		},
	} {
		t.Run(name, func(t *testing.T) { checkRetention(t, test.keep, strings.Split(test.steps, ", ")) })
	}
	t.Run("random steps", rapid.MakeCheck(func(t *rapid.T) {
		step := rapid.Custom(func(t *rapid.T) string {
			from := rapid.IntRange(0, 2).Draw(t, "replica")
			action := rapid.SampledFrom([]string{"send", "put", "import", "send", "send", "put", "increment", "export"}).Draw(t, "action")
			to := (from + rapid.IntRange(1, 2).Draw(t, "receiver")) % 3
			directMax := rapid.SampledFrom([]int{math.MaxInt, 0, math.MaxInt, 1, 2, 3, 4}).Draw(t, "directMax")
			return fmt.Sprint(from, " ", action, " ", to, " ", directMax)
		})
		checkRetention(t, rapid.Int64Range(1, 3).Draw(t, "keep"), rapid.SliceOfN(step, 10, 40).Draw(t, "steps"))
	}))
}
