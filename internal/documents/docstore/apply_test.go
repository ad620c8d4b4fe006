package docstore_test

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/storagetest"
)

// replica is one replica of a database, with its own clock.
type replica struct {
	*docstore.Store
	env *storage.Env
	id  string
	now time.Time
	// for each other replica, by index, the etag up to which this replica has received its changes
	receivedEtags []int64
	// this replica's known vector after its last batch, which senders use to omit rows
	advertised changevector.Vector
	// each other replica's known vector when it sent its last batch, by replica index
	peerKnown []changevector.Vector
}

func newReplicas(t *testing.T, n int) []*replica {
	t.Helper()
	list := make([]*replica, n)
	for i := range list {
		r := &replica{
			env: storagetest.Open(t, memfs.New()), now: time.Date(2030, 1, 1, i, 0, 0, 0, time.UTC),
			receivedEtags: make([]int64, n), peerKnown: make([]changevector.Vector, n), id: fmt.Sprintf("%022d", i),
		}
		r.Store = docstore.New(docstore.Options{
			NodeTag: string(rune('A' + i)), DatabaseID: r.id, Now: func() time.Time { return r.now }, Rand: rand.New(rand.NewPCG(1, uint64(i))),
		})
		r.Configure(func(cfg *docpolicy.Config) { cfg.HasOtherReplicas = true })
		list[i] = r
	}
	return list
}

// batch holds the changes that one replica sends to another.
type batch struct {
	rows    []docstore.IncomingVersion
	upto    int64               // the sender's etag after these rows
	known   changevector.Vector // the sender's known vector, if the batch has all remaining rows
	settled changevector.Vector // the sender's settled vector
}

// readBatch reads up to limit rows after the given etag, omitting the rows that receiver already
// knows.
func (r *replica) readBatch(t *testing.T, receiver *replica, after int64, limit int) batch {
	t.Helper()
	b := batch{upto: after}
	err := r.env.View(func(tx *storage.ReadTx) (err error) {
		type row struct {
			etag int64
			in   docstore.IncomingVersion
		}
		var rows []row
		for d, err := range r.Since(tx, after, 0) {
			if err != nil {
				return err
			}
			rows = append(rows, row{
				d.Etag, docstore.IncomingVersion{ID: d.ID, ChangeVector: d.ChangeVector, At: d.LastModified, Flags: d.Flags, Data: bytes.Clone(d.Data)},
			})
		}
		for tombstone, err := range r.Tombstones(tx, after) {
			if err != nil {
				return err
			}
			rows = append(rows, row{tombstone.Etag, docstore.IncomingVersion{ID: tombstone.ID, ChangeVector: tombstone.ChangeVector, At: tombstone.DeletedAt, Collection: tombstone.Collection}})
		}
		slices.SortFunc(rows, func(a, b row) int { return int(a.etag - b.etag) })
		for _, x := range rows[:min(len(rows), limit)] {
			if b.upto = x.etag; !changevector.ContainsLocalWrites(receiver.advertised, parseVector(t, x.in.ChangeVector)) {
				b.rows = append(b.rows, x.in)
			}
		}
		if b.settled, err = r.SettledVector(tx); err == nil && len(rows) <= limit {
			b.known, err = r.KnownVector(tx)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// apply stores a batch from the replica with the index sender, and advances the known and settled
// vectors. A write is settled when this replica and, by their last complete batches, all others
// know it.
func (r *replica) apply(t *testing.T, sender int, b batch) {
	t.Helper()
	err := r.env.Update(func(tx *storage.WriteTx) error {
		if err := r.AdvanceSettled(tx, b.settled); err != nil {
			return err
		}
		settled, err := r.SettledVector(tx)
		if err != nil {
			return err
		}
		for _, in := range b.rows {
			if _, err := r.Apply(tx, in, settled); err != nil {
				return err
			}
		}
		if err := r.AdvanceKnown(tx, b.known); err != nil {
			return err
		}
		if r.advertised, err = r.KnownVector(tx); err != nil || b.known == nil {
			return err
		}
		r.peerKnown[sender] = b.known
		settled = r.advertised
		for i, peerKnown := range r.peerKnown {
			if fmt.Sprintf("%022d", i) != r.id {
				settled = changevector.Intersect(settled, peerKnown)
			}
		}
		return r.AdvanceSettled(tx, settled)
	})
	if err != nil {
		t.Fatal(err)
	}
	r.receivedEtags[sender] = b.upto
}

// link connects one replica to another. A batch in flight arrives eventually and in order, or is
// lost together with all later ones.
type link struct {
	from, to int
	inFlight []batch
}

// dump returns the replica's documents as text, for comparison with other replicas. It also checks
// the store's consistency.
func (r *replica) dump(t *testing.T) (text string) {
	t.Helper()
	err := r.env.View(func(tx *storage.ReadTx) error {
		for d, err := range r.ByPrefix(tx, docstore.PrefixQuery{}) {
			if err != nil {
				return err
			}
			text += fmt.Sprintln(d.ID, d.ChangeVector, d.LastModified, d.Collection, string(d.Data.Text()))
		}
		for err := range r.Check(tx) {
			t.Error(err)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func parseVector(t *testing.T, text string) changevector.Vector {
	t.Helper()
	v, err := changevector.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

// wantStillDeleted fails if a document exists in a version that a delete had seen. deleteVectors
// holds the change vectors of all deletes, by document ID.
func wantStillDeleted(t *testing.T, r *replica, deleteVectors map[string][]changevector.Vector) {
	t.Helper()
	err := r.env.View(func(tx *storage.ReadTx) error {
		for d, err := range r.ByPrefix(tx, docstore.PrefixQuery{}) {
			if err != nil {
				return err
			}
			for _, v := range deleteVectors[d.ID] {
				if changevector.ContainsLocalWrites(v, parseVector(t, d.ChangeVector)) {
					t.Errorf("%s exists at version %s, want it to stay deleted by %s", d.ID, d.ChangeVector, v)
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Replicas that write independently converge, even if changes arrive late, partially, repeatedly
// and through other replicas. A document whose last version was deleted does not return, even after
// the tombstones are purged.
func TestApply_ReplicasConverge(t *testing.T) {
	seeds := 60
	if testing.Short() {
		seeds = 10
	}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			rnd := rand.New(rand.NewPCG(seed, 7))
			replicas := newReplicas(t, 3)
			deleteVectors := map[string][]changevector.Vector{}
			var links []*link
			for i := range replicas {
				for j := range replicas {
					if i != j {
						links = append(links, &link{from: i, to: j})
					}
				}
			}
			purge := func(r *replica) { // purge the tombstones that all other replicas have received
				sender, upto := slices.Index(replicas, r), int64(1<<60)
				for _, other := range replicas {
					if other != r {
						upto = min(upto, other.receivedEtags[sender])
					}
				}
				if err := r.env.Update(func(tx *storage.WriteTx) error { _, err := r.PurgeTombstones(tx, upto, 100); return err }); err != nil {
					t.Fatal(err)
				}
			}
			step := func() {
				r := replicas[rnd.IntN(len(replicas))]
				// clocks are skewed, and can go back
				r.now = r.now.Add(time.Duration(rnd.IntN(100)-20) * time.Minute)
				id := fmt.Sprint("docs/", rnd.IntN(3))
				switch rnd.IntN(16) {
				case 0, 1:
					body := fmt.Sprintf(`{"n":%d,"@metadata":{"@collection":"C%d"}}`, rnd.IntN(3), rnd.IntN(8)/7)
					doc, err := jsondoc.Parse([]byte(body))
					if err != nil {
						t.Fatal(err)
					}
					// About one put in eight is into the collection C1 instead of C0. The error is
					// ignored, because a put that would move a document to another collection is
					// rejected.
					_ = r.env.Update(func(tx *storage.WriteTx) error {
						_, err := r.Put(tx, docstore.Put{ID: id, Data: doc})
						return err
					})
				case 2, 3, 4, 5:
					err := r.env.Update(func(tx *storage.WriteTx) error {
						tombstone, existed, err := r.Delete(tx, id, docstore.Any())
						if existed {
							deleteVectors[id] = append(deleteVectors[id], parseVector(t, tombstone.ChangeVector))
						}
						return err
					})
					if err != nil {
						t.Fatal(err)
					}
				case 6, 14:
					purge(r)
				case 7: // sometimes lose the batches in flight on a link
					if rnd.IntN(5) == 0 {
						links[rnd.IntN(len(links))].inFlight = nil
					}
				case 8, 9, 10: // send a batch
					l := links[rnd.IntN(len(links))]
					after := replicas[l.to].receivedEtags[l.from]
					if n := len(l.inFlight); n > 0 {
						after = l.inFlight[n-1].upto
					}
					l.inFlight = append(l.inFlight, replicas[l.from].readBatch(t, replicas[l.to], after, 1+rnd.IntN(4)))
				default: // deliver a batch
					if l := links[rnd.IntN(len(links))]; len(l.inFlight) > 0 {
						replicas[l.to].apply(t, l.from, l.inFlight[0])
						l.inFlight = l.inFlight[1:]
					}
				}
			}
			for range 400 {
				step()
			}
			for _, l := range links {
				purge(replicas[l.to])
				for _, b := range l.inFlight {
					replicas[l.to].apply(t, l.from, b)
				}
			}
			// Six rounds of complete batches let every write and every merge reach every replica.
			for range 6 {
				for _, l := range links {
					replicas[l.to].apply(t, l.from, replicas[l.from].readBatch(t, replicas[l.to], replicas[l.to].receivedEtags[l.from], 1000))
				}
			}
			wantStillDeleted(t, replicas[0], deleteVectors)
			want := replicas[0].dump(t)
			for _, r := range replicas[1:] {
				if got := r.dump(t); got != want {
					t.Fatalf("one replica has\n%s\nand another\n%s", want, got)
				}
			}
		})
	}
}
