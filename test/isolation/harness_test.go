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

// list is a document that holds a list; item is a document that holds one element of a set.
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

func (h *harness) tick() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock++
	return h.clock
}

func (h *harness) record(txn isolation.Txn) {
	txn.End = h.tick()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.history = append(h.history, txn)
}

// openTxn is a transaction in progress. In the mode singleRequest, each call of read is a separate
// transaction, and so is commit.
type openTxn struct {
	w           *harness
	s           *client.Session
	clusterWide *clusterWideSession // used in the mode clusterSession, in which s only runs queries
	txn         isolation.Txn
}

func (h *harness) begin(name string) *openTxn {
	h.t.Helper()
	u := &openTxn{w: h, clusterWide: h.newClusterWideSession(), txn: isolation.Txn{Name: name, Begin: h.tick()}}
	switch h.mode {
	case snapshotSession:
		var err error
		if u.s, err = h.store.SnapshotSession(h.t.Context()); err != nil {
			h.t.Fatal(err)
		}
	case optimisticSession:
		u.s = h.store.SessionWith(client.SessionOptions{MaxRequests: -1})
	default:
		u.s = h.store.SessionWith(client.SessionOptions{MaxRequests: -1, LastWriteWins: true})
	}
	return u
}

// isSet reports whether a list is stored as one document per element, rather than as a single
// document. A single request can append to such a list without reading it.
func (h *harness) isSet(key string) bool {
	return h.mode == singleRequest || strings.HasPrefix(key, isolation.SetPrefix)
}

func collection(key string) string { return "List" + strings.ReplaceAll(key, "/", "_") }

func (o *openTxn) read(keys ...string) {
	o.w.t.Helper()
	if o.w.mode == singleRequest {
		o.readAtOnce(keys)
		return
	}
	for _, key := range keys {
		op := isolation.Op{Key: key}
		if o.w.isSet(key) {
			rows, err := client.All(client.Query[item](o.w.t.Context(), o.s, "from "+collection(key)))
			o.must(err)
			op.Read = o.values(o.s, rows)
		} else if o.w.mode == clusterSession {
			op.Read = slices.Clone(o.clusterWide.load(key).values)
		} else if doc, ok, err := client.Load[list](o.w.t.Context(), o.s, key); ok {
			op.Read = slices.Clone(doc.Values)
		} else {
			o.must(err)
		}
		o.txn.Ops = append(o.txn.Ops, op)
	}
}

// readAtOnce reads all keys with one request.
func (o *openTxn) readAtOnce(keys []string) {
	o.w.t.Helper()
	s := o.w.store.Session()
	txn := isolation.Txn{Name: o.txn.Name + "'s read of " + strings.Join(keys, " and "), Begin: o.w.tick()}
	batch := s.Lazily()
	var results []*client.Lazy[[]*item]
	for _, key := range keys {
		results = append(results, client.LazyQuery[item](batch, "from "+collection(key)))
	}
	o.must(batch.Send(o.w.t.Context()))
	for i, key := range keys {
		rows, err := results[i].Value()
		o.must(err)
		txn.Ops = append(txn.Ops, isolation.Op{Key: key, Read: o.values(s, rows)})
	}
	o.w.record(txn)
}

// valuesInWriteOrder returns the elements of a set in the order of their writes, which is the order
// of their etags.
func (o *openTxn) values(s *client.Session, rows []*item) (values []int) {
	o.w.t.Helper()
	etags := map[int]int{}
	for _, row := range rows {
		vector, err := s.ChangeVector(row)
		o.must(err)
		etags[row.Value], err = strconv.Atoi(writeOrderPattern.FindStringSubmatch(vector)[1])
		o.must(err)
		values = append(values, row.Value)
	}
	slices.SortFunc(values, func(a, b int) int { return cmp.Compare(etags[a], etags[b]) })
	return values
}

// writeOrderPattern matches the number in a change vector that grows with each write: the etag, or
// the Raft index.
var writeOrderPattern = regexp.MustCompile(`(?:A|RAFT):(\d+)-`)

func (o *openTxn) append(key string, value int) {
	o.w.t.Helper()
	if !o.w.isSet(key) && !slices.ContainsFunc(o.txn.Ops, func(op isolation.Op) bool { return op.Key == key }) {
		o.read(key) // appending to a document requires loading it
	}
	id := fmt.Sprint(collection(key), "/", value)
	switch {
	case o.w.isSet(key) && o.w.mode == clusterSession:
		metadata := map[string]any{"@collection": collection(key)}
		o.clusterWide.put(id, nil, map[string]any{"Value": value, "@metadata": metadata})
	case o.w.isSet(key):
		o.must(o.s.Store(o.w.t.Context(), &item{value}, id, client.InCollection(collection(key))))
	case o.w.mode == clusterSession:
		doc := o.clusterWide.load(key)
		doc.values, doc.changed = append(doc.values, value), true
	default:
		o.appendTo(key, value)
	}
	o.txn.Ops = append(o.txn.Ops, isolation.Op{Key: key, Append: value})
}

func (o *openTxn) appendTo(id string, value int) {
	o.w.t.Helper()
	doc, ok, err := client.Load[list](o.w.t.Context(), o.s, id)
	o.must(err)
	if !ok {
		doc = &list{}
		o.must(o.s.Store(o.w.t.Context(), doc, id))
	}
	doc.Values = append(doc.Values, value)
}

// commit saves the transaction, and reports whether it succeeded.
func (o *openTxn) commit() bool {
	o.w.t.Helper()
	if o.w.mode == singleRequest {
		o.txn.Begin = o.w.tick()
	}
	if o.w.mode == clusterSession {
		o.txn.Aborted = !o.clusterWide.save()
	} else if err := o.s.SaveChanges(o.w.t.Context()); isError[*client.ConcurrencyError](err) {
		o.txn.Aborted = true
	} else {
		o.must(err)
	}
	o.s.End()
	o.w.record(o.txn)
	return !o.txn.Aborted
}

// commitFailing commits the transaction together with a command that the server rejects.
func (o *openTxn) commitFailing() {
	o.w.t.Helper()
	o.clusterWide.addFailingCommand()
	o.must(o.s.DeleteID("none", client.ExpectChangeVector("A:1-none")))
	if o.commit() {
		o.w.t.Error("a batch with a wrong change vector was saved")
	}
}

func (o *openTxn) must(err error) {
	o.w.t.Helper()
	if err != nil {
		o.w.t.Errorf("%s: %v", o.txn.Name, err)
	}
}
