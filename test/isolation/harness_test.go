package isolation_test

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/rookerytest"
	"github.com/rookerydb/rookery/test/isolation"
)

// harness is a node with a database, and the history of its clients.
type harness struct {
	t     *testing.T
	url   string
	store *client.Store
	mode  mode

	mu      sync.Mutex // guards the fields below
	clock   int
	history []isolation.Txn
}

// mode is a way to use the database, named as in docs/isolation.md.
type mode string

const (
	singleRequest     mode = "single request"
	ordinarySession   mode = "ordinary session"
	optimisticSession mode = "optimistic session"
	clusterSession    mode = "cluster-wide session"
	snapshotSession   mode = "snapshot session"
)

// list is a document that holds a list; item is an element of a set.
type (
	list struct{ Values []int }
	item struct{ Value int }
)

// newHarness starts a node that listens on a real socket, as clients would use it.
func newHarness(t *testing.T, m mode) *harness {
	t.Helper()
	url := rookerytest.URL(t, rookerytest.Node(t))
	store, err := client.Open(t.Context(), client.Config{URLs: []string{url}, Database: "lists"})
	if err == nil {
		err = store.CreateDatabase(t.Context(), "lists", client.DatabaseOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close(context.Background()) }) // the test's context is already canceled
	return &harness{t: t, url: url, store: store, mode: m}
}

func (w *harness) tick() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.clock++
	return w.clock
}

func (w *harness) record(txn isolation.Txn) {
	txn.End = w.tick()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.history = append(w.history, txn)
}

// openTxn is a transaction in progress. In the mode singleRequest, each call of read is a separate
// transaction, and so is commit.
type openTxn struct {
	w           *harness
	s           *client.Session
	clusterWide *clusterWideSession // used in the mode clusterSession, in which s only runs queries
	txn         isolation.Txn
}

func (w *harness) begin(name string) *openTxn {
	w.t.Helper()
	u := &openTxn{w: w, clusterWide: w.newClusterWideSession(), txn: isolation.Txn{Name: name, Begin: w.tick()}}
	switch w.mode {
	case snapshotSession:
		var err error
		if u.s, err = w.store.SnapshotSession(w.t.Context()); err != nil {
			w.t.Fatal(err)
		}
	case optimisticSession:
		u.s = w.store.SessionWith(client.SessionOptions{MaxRequests: -1})
	default:
		u.s = w.store.SessionWith(client.SessionOptions{MaxRequests: -1, LastWriteWins: true})
	}
	return u
}

// isSet reports whether a list is stored as one document per element, rather than as a single
// document. A single request can append to such a list without reading it.
func (w *harness) isSet(key string) bool {
	return w.mode == singleRequest || strings.HasPrefix(key, isolation.SetPrefix)
}

func collection(key string) string { return "List" + strings.ReplaceAll(key, "/", "_") }

func (u *openTxn) read(keys ...string) {
	u.w.t.Helper()
	if u.w.mode == singleRequest {
		u.readAtOnce(keys)
		return
	}
	for _, key := range keys {
		op := isolation.Op{Key: key}
		if u.w.isSet(key) {
			rows, err := client.All(client.Query[item](u.w.t.Context(), u.s, "from "+collection(key)))
			u.must(err)
			op.Read = u.values(u.s, rows)
		} else if u.w.mode == clusterSession {
			op.Read = slices.Clone(u.clusterWide.load(key).values)
		} else if doc, ok, err := client.Load[list](u.w.t.Context(), u.s, key); ok {
			op.Read = slices.Clone(doc.Values)
		} else {
			u.must(err)
		}
		u.txn.Ops = append(u.txn.Ops, op)
	}
}

// readAtOnce reads all keys with one request.
func (u *openTxn) readAtOnce(keys []string) {
	u.w.t.Helper()
	s := u.w.store.Session()
	txn := isolation.Txn{Name: u.txn.Name + "'s read of " + strings.Join(keys, " and "), Begin: u.w.tick()}
	batch := s.Lazily()
	var results []*client.Lazy[[]*item]
	for _, key := range keys {
		results = append(results, client.LazyQuery[item](batch, "from "+collection(key)))
	}
	u.must(batch.Send(u.w.t.Context()))
	for i, key := range keys {
		rows, err := results[i].Value()
		u.must(err)
		txn.Ops = append(txn.Ops, isolation.Op{Key: key, Read: u.values(s, rows)})
	}
	u.w.record(txn)
}

// values returns the elements of a set in the order of their writes, which is the order of their
// etags.
func (u *openTxn) values(s *client.Session, rows []*item) (values []int) {
	u.w.t.Helper()
	etags := map[int]int{}
	for _, row := range rows {
		vector, err := s.ChangeVector(row)
		u.must(err)
		etags[row.Value], err = strconv.Atoi(writeOrderPattern.FindStringSubmatch(vector)[1])
		u.must(err)
		values = append(values, row.Value)
	}
	slices.SortFunc(values, func(a, b int) int { return cmp.Compare(etags[a], etags[b]) })
	return values
}

// writeOrderPattern matches the number in a change vector that grows with each write: the etag, or
// the Raft index.
var writeOrderPattern = regexp.MustCompile(`(?:A|RAFT):(\d+)-`)

func (u *openTxn) append(key string, value int) {
	u.w.t.Helper()
	if !u.w.isSet(key) && !slices.ContainsFunc(u.txn.Ops, func(op isolation.Op) bool { return op.Key == key }) {
		u.read(key) // appending to a document requires loading it
	}
	id := fmt.Sprint(collection(key), "/", value)
	switch {
	case u.w.isSet(key) && u.w.mode == clusterSession:
		metadata := map[string]any{"@collection": collection(key)}
		u.clusterWide.put(id, nil, map[string]any{"Value": value, "@metadata": metadata})
	case u.w.isSet(key):
		u.must(u.s.Store(u.w.t.Context(), &item{value}, id, client.InCollection(collection(key))))
	case u.w.mode == clusterSession:
		doc := u.clusterWide.load(key)
		doc.values, doc.changed = append(doc.values, value), true
	default:
		u.appendTo(key, value)
	}
	u.txn.Ops = append(u.txn.Ops, isolation.Op{Key: key, Append: value})
}

func (u *openTxn) appendTo(id string, value int) {
	u.w.t.Helper()
	doc, ok, err := client.Load[list](u.w.t.Context(), u.s, id)
	u.must(err)
	if !ok {
		doc = &list{}
		u.must(u.s.Store(u.w.t.Context(), doc, id))
	}
	doc.Values = append(doc.Values, value)
}

// commit saves the transaction, and reports whether it succeeded.
func (u *openTxn) commit() bool {
	u.w.t.Helper()
	if u.w.mode == singleRequest {
		u.txn.Begin = u.w.tick()
	}
	if u.w.mode == clusterSession {
		u.txn.Aborted = !u.clusterWide.save()
	} else if err := u.s.SaveChanges(u.w.t.Context()); isError[*client.ConcurrencyError](err) {
		u.txn.Aborted = true
	} else {
		u.must(err)
	}
	u.s.End()
	u.w.record(u.txn)
	return !u.txn.Aborted
}

// commitFailing commits the transaction together with a command that the server rejects.
func (u *openTxn) commitFailing() {
	u.w.t.Helper()
	u.clusterWide.addFailingCommand()
	u.must(u.s.DeleteID("none", client.ExpectChangeVector("A:1-none")))
	if u.commit() {
		u.w.t.Error("a batch with a wrong change vector was saved")
	}
}

func (u *openTxn) must(err error) {
	u.w.t.Helper()
	if err != nil {
		u.w.t.Errorf("%s: %v", u.txn.Name, err)
	}
}
