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

// harness holds a node with the database "lists", and records the history of the transactions that
// run on it in one mode.
type harness struct {
	t     *testing.T
	url   string
	store *client.Store
	mode  mode

	mu      sync.Mutex // guards the fields below
	clock   int
	history []isolation.Txn
}

// mode is a way to use the database, named as in docs/reference/isolation.md.
type mode string

const (
	singleRequest     mode = "single request"
	ordinarySession   mode = "ordinary session"
	optimisticSession mode = "optimistic session"
	clusterSession    mode = "cluster-wide session"
	snapshotSession   mode = "snapshot session"
)

// list is a document that holds a whole list. item is a document that holds one number: an element
// of a list that is stored as a set (see harness.isSet), or the value of x or y in the tests with
// several nodes.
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

// tick advances the logical clock, and returns the new time.
func (h *harness) tick() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.clock++
	return h.clock
}

// record ends txn now, and appends it to the history.
func (h *harness) record(txn isolation.Txn) {
	txn.End = h.tick()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.history = append(h.history, txn)
}

// openTxn is a transaction in progress. In the mode singleRequest, each call of read is a separate
// transaction, and so is commit.
type openTxn struct {
	h           *harness
	session     *client.Session
	clusterWide *clusterWideSession // used in the mode clusterSession, in which session only runs queries
	txn         isolation.Txn
}

// begin starts a transaction with a session of the harness's mode. The session has no limit on its
// number of requests (MaxRequests is -1). In the modes singleRequest and clusterSession, it is an
// ordinary session.
func (h *harness) begin(name string) *openTxn {
	h.t.Helper()
	tx := &openTxn{h: h, clusterWide: h.newClusterWideSession(), txn: isolation.Txn{Name: name, Begin: h.tick()}}
	switch h.mode {
	case snapshotSession:
		var err error
		if tx.session, err = h.store.SnapshotSession(h.t.Context()); err != nil {
			h.t.Fatal(err)
		}
	case optimisticSession:
		tx.session = h.store.SessionWith(client.SessionOptions{MaxRequests: -1})
	default:
		tx.session = h.store.SessionWith(client.SessionOptions{MaxRequests: -1, LastWriteWins: true})
	}
	return tx
}

// isSet reports whether the named list is stored as a set, that is, as one document per element
// rather than as a single document. A transaction can append to a set without reading it. Keys that
// start with isolation.SetPrefix are always sets. In the mode singleRequest all lists are sets,
// because one request cannot both load a document and save it.
func (h *harness) isSet(key string) bool {
	return h.mode == singleRequest || strings.HasPrefix(key, isolation.SetPrefix)
}

// collectionName returns the collection whose documents are the elements of the named list, if that
// list is stored as a set.
func collectionName(key string) string { return "List" + strings.ReplaceAll(key, "/", "_") }

// read reads the lists with the given keys, and notes the results for the history.
func (tx *openTxn) read(keys ...string) {
	tx.h.t.Helper()
	if tx.h.mode == singleRequest {
		tx.readAtOnce(keys)
		return
	}
	for _, key := range keys {
		op := isolation.Op{Key: key}
		if tx.h.isSet(key) {
			rows, err := client.All(client.Query[item](tx.h.t.Context(), tx.session, "from "+collectionName(key)))
			tx.checkErr(err)
			op.Read = tx.valuesInWriteOrder(tx.session, rows)
		} else if tx.h.mode == clusterSession {
			op.Read = slices.Clone(tx.clusterWide.load(key).values)
		} else if doc, ok, err := client.Load[list](tx.h.t.Context(), tx.session, key); ok {
			op.Read = slices.Clone(doc.Values)
		} else {
			tx.checkErr(err)
		}
		tx.txn.Ops = append(tx.txn.Ops, op)
	}
}

// readAtOnce reads the lists with the given keys in one request, and records that request in the
// history as a transaction of its own.
func (tx *openTxn) readAtOnce(keys []string) {
	tx.h.t.Helper()
	s := tx.h.store.Session()
	txn := isolation.Txn{Name: tx.txn.Name + "'s read of " + strings.Join(keys, " and "), Begin: tx.h.tick()}
	batch := s.Lazily()
	var results []*client.Lazy[[]*item]
	for _, key := range keys {
		results = append(results, client.LazyQuery[item](batch, "from "+collectionName(key)))
	}
	tx.checkErr(batch.Send(tx.h.t.Context()))
	for i, key := range keys {
		rows, err := results[i].Value()
		tx.checkErr(err)
		txn.Ops = append(txn.Ops, isolation.Op{Key: key, Read: tx.valuesInWriteOrder(s, rows)})
	}
	tx.h.record(txn)
}

// valuesInWriteOrder returns the elements of a set in the order of their writes, which it takes
// from their change vectors; see writeOrderPattern.
func (tx *openTxn) valuesInWriteOrder(s *client.Session, rows []*item) (values []int) {
	tx.h.t.Helper()
	etags := map[int]int{}
	for _, row := range rows {
		vector, err := s.ChangeVector(row)
		tx.checkErr(err)
		etags[row.Value], err = strconv.Atoi(writeOrderPattern.FindStringSubmatch(vector)[1])
		tx.checkErr(err)
		values = append(values, row.Value)
	}
	slices.SortFunc(values, func(a, b int) int { return cmp.Compare(etags[a], etags[b]) })
	return values
}

// writeOrderPattern matches the number in a change vector that grows with each write: the etag
// after "A:", where A is the tag of the only node, or the Raft index of a cluster-wide transaction
// after "RAFT:".
var writeOrderPattern = regexp.MustCompile(`(?:A|RAFT):(\d+)-`)

// append adds value to the named list, as a change that commit saves.
func (tx *openTxn) append(key string, value int) {
	tx.h.t.Helper()
	if !tx.h.isSet(key) && !slices.ContainsFunc(tx.txn.Ops, func(op isolation.Op) bool { return op.Key == key }) {
		tx.read(key) // appending to a document requires loading it
	}
	id := fmt.Sprint(collectionName(key), "/", value)
	switch {
	case tx.h.isSet(key) && tx.h.mode == clusterSession:
		metadata := map[string]any{"@collection": collectionName(key)}
		tx.clusterWide.put(id, nil, map[string]any{"Value": value, "@metadata": metadata})
	case tx.h.isSet(key):
		tx.checkErr(tx.session.Store(tx.h.t.Context(), &item{value}, id, client.InCollection(collectionName(key))))
	case tx.h.mode == clusterSession:
		doc := tx.clusterWide.load(key)
		doc.values, doc.changed = append(doc.values, value), true
	default:
		tx.appendToDocument(key, value)
	}
	tx.txn.Ops = append(tx.txn.Ops, isolation.Op{Key: key, Append: value})
}

// appendToDocument appends value to a list that is stored as a single document, in tx.session.
func (tx *openTxn) appendToDocument(id string, value int) {
	tx.h.t.Helper()
	doc, ok, err := client.Load[list](tx.h.t.Context(), tx.session, id)
	tx.checkErr(err)
	if !ok {
		doc = &list{}
		tx.checkErr(tx.session.Store(tx.h.t.Context(), doc, id))
	}
	doc.Values = append(doc.Values, value)
}

// commit saves the transaction, records it in the history, and reports whether it succeeded. In the
// mode singleRequest, the transaction counts as beginning only now, because the save is its only
// request.
func (tx *openTxn) commit() bool {
	tx.h.t.Helper()
	if tx.h.mode == singleRequest {
		tx.txn.Begin = tx.h.tick()
	}
	if tx.h.mode == clusterSession {
		tx.txn.Aborted = !tx.clusterWide.save()
	} else if err := tx.session.SaveChanges(tx.h.t.Context()); isError[*client.ConcurrencyError](err) {
		tx.txn.Aborted = true
	} else {
		tx.checkErr(err)
	}
	tx.session.End()
	tx.h.record(tx.txn)
	return !tx.txn.Aborted
}

// commitFailing commits the transaction together with a command that the server rejects, and checks
// that the commit fails. It adds such a command to both tx.session and tx.clusterWide; commit saves
// only the one that the mode uses.
func (tx *openTxn) commitFailing() {
	tx.h.t.Helper()
	tx.clusterWide.addFailingCommand()
	tx.checkErr(tx.session.DeleteID("none", client.ExpectChangeVector("A:1-none")))
	if tx.commit() {
		tx.h.t.Error("a batch with a wrong change vector was saved")
	}
}

func (tx *openTxn) checkErr(err error) {
	tx.h.t.Helper()
	if err != nil {
		tx.h.t.Errorf("%s: %v", tx.txn.Name, err)
	}
}
