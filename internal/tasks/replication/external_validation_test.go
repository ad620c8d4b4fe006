package replication_test

import (
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/transport"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/database/databasetest"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table/row"
	"github.com/rookerydb/rookery/internal/tasks/replication"
)

// mockPeer acts as a database outside the group, and sends the messages that a test specifies.
type mockPeer struct {
	t           *testing.T
	conn        *transport.Conn
	batchesSent int
}

// mockHello is the hello message of a mockPeer, which allows sending and receiving all documents.
const mockHello = `{"Oldest":1,"Newest":1,"Database":"mock","GroupID":"g","Replica":"r","Send":{"Paths":["*"]},"Receive":{"Paths":["*"]}}`

// mockVector is the change vector of a write by the mockPeer. Between groups, writes have the tag
// FRGN instead of a node's tag.
var mockVector = "FRGN:1-" + replicaID(77)

// dialMockPeer connects a mockPeer to the first replica of a group, and exchanges the hello
// messages.
func dialMockPeer(t *testing.T, g *group, session replication.Session) *mockPeer {
	t.Helper()
	clientEnd, serverEnd := net.Pipe()
	set := g.replicas[0].set
	// Ignore the error of Exchange: if it is a refusal, the mockPeer receives it too.
	go func() { _ = set.Exchange(t.Context(), serverEnd, session) }()
	m := &mockPeer{t: t, conn: transport.Wrap(clientEnd, time.Minute)}
	t.Cleanup(func() { _ = m.conn.Close() })
	must(t, m.conn.Send(replication.HelloKind, []byte(mockHello)))
	_, _, err := m.conn.Receive()
	must(t, err)
	return m
}

// send sends a batch, and waits until it is stored or refused.
func (m *mockPeer) send(items ...bundle.Item) error {
	m.batchesSent++
	return m.roundTrip(replication.BatchKind, replication.EncodeBatch(items...))
}

// roundTrip sends a message, and waits for a refusal or for the acknowledgement of the last batch.
// If the other side requests attachment contents, it replies that they no longer exist.
func (m *mockPeer) roundTrip(kind byte, body []byte) error {
	go func() { _ = m.conn.Send(kind, body) }() // a pipe is unbuffered, and the other side may be sending too
	for {
		kind, body, err := m.conn.Receive()
		var ack replication.Ack
		switch {
		case err != nil:
			return err
		case kind == replication.RefuseKind:
			_ = m.conn.Close()
			return &replication.RefusedError{Reason: string(body)}
		case kind != replication.AckKind || json.Unmarshal(body, &ack) != nil:
		case m.batchesSent > 0 && ack.Answered == m.batchesSent:
			return nil
		}
		for range ack.Wants {
			must(m.t, m.conn.Send(replication.ContentMissingKind, nil))
		}
	}
}

// newDocumentItem returns a document item, or a tombstone if text is empty.
func newDocumentItem(t testing.TB, id, vector, text string) bundle.Item {
	t.Helper()
	item := bundle.Item{Kind: bundle.Tombstones, ID: id, ChangeVector: vector, Ticks: docrow.TimeToTicks(time.Now()), Collection: "Docs"}
	if text != "" {
		var err error
		if item.Data, err = jsondoc.Parse([]byte(text)); err != nil {
			t.Fatal(err)
		}
		item.Kind = bundle.Documents
	}
	return item
}

// externalItems returns all items that a database would send out of its group. The holder IDs that
// it uses for the two groups are arbitrary.
func externalItems(t testing.TB, db *database.DB) (items []bundle.Item) {
	t.Helper()
	if err := db.View(func(tx *storage.ReadTx) error {
		for c, err := range db.Store().Feed(tx, 0, bundle.ExternalKinds) {
			if err != nil {
				return err
			}
			item, ok, err := db.Store().MakeExternalItem(tx, c, replicaID(78), replicaID(79))
			if err != nil {
				return err
			}
			if ok {
				items = append(items, item)
			}
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return items
}

// A sink that is limited to mine/* sends invalid batches, each of which must be refused as a whole,
// with an error that contains want. It also sends each kind of item for the document secret/2; the
// second group only serves to produce those items.
//
// The sink then tries to obtain the content of an attachment of secret/1, first by requesting its
// hash, after the empty acknowledgement with which a receiver begins, and then by attaching that
// hash to a document of its own. The last batch is accepted, but the hub must drop the attachment
// and the document in a bookkeeping collection (see docpolicy.IsBookkeeping), and must not adopt the
// sink's huge etag.
func TestExchange_RejectsInvalidBatchesFromSink(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, hub, other := env.t, env.addGroup(2), env.addGroup(1)
		hub.replicas[0].putWithExtensions(t, "secret/1")
		other.replicas[0].putWithExtensions(t, "secret/2")
		settle()
		session := replication.Session{Link: "hub", Send: newFlow(t, "mine/*"), Receive: newFlow(t, "mine/*")}
		before := hub.replicas[0].dump(t)
		var oversizedVector changevector.Vector
		for i := range 600 {
			oversizedVector = oversizedVector.With(changevector.ForeignTag, 1, replicaID(5000+i))
		}
		farFuture := newDocumentItem(t, "mine/1", mockVector, `{}`)
		farFuture.Ticks = 1 << 62
		for _, tt := range []struct {
			want string
			item bundle.Item
		}{
			{"outside the allowed paths", newDocumentItem(t, "secret/1", mockVector, "")},
			{"not valid for external replication", newDocumentItem(t, "mine/1", "A:999-"+replicaID(77), `{}`)},
			{"not valid for external replication", newDocumentItem(t, "mine/1", mockVector+", RCVD:999-"+replicaID(hub.idBase), `{}`)},
			{"etag that is out of range", newDocumentItem(t, "mine/1", fmt.Sprintf("FRGN:%d-%s", int64(1)<<62, replicaID(77)), `{}`)},
			{"too many replicas", newDocumentItem(t, "mine/1", oversizedVector.String(), `{}`)},
			{"out of range", farFuture},
			{"not replicated between clusters", bundle.Item{Kind: bundle.Receipts, ID: "mine/1", ChangeVector: mockVector}},
		} {
			wantRefusal(t, dialMockPeer(t, hub, session).send(newDocumentItem(t, "mine/0", mockVector, `{}`), tt.item), tt.want)
		}
		for _, item := range externalItems(t, other.replicas[0].db) {
			if item.Kind != bundle.Documents {
				// The other kinds of items name their document in the encoded row, which must be
				// checked too.
				item.ID = ""
			}
			wantRefusal(t, dialMockPeer(t, hub, session).send(item), "outside the allowed paths")
		}
		if after := hub.replicas[0].dump(t); after != before {
			t.Errorf("refused batches changed the content of the hub:\n%s", after)
		}

		hubItems := externalItems(t, hub.replicas[0].db)
		var attached []bundle.Attachment
		for _, item := range hubItems {
			attached = append(attached, item.Attachments...)
		}
		request, err := json.Marshal(replication.Ack{Wants: []string{attached[0].Hash.String()}})
		must(t, err)
		m := dialMockPeer(t, hub, session)
		must(t, m.conn.Send(replication.AckKind, []byte(`{}`)))
		wantRefusal(t, m.roundTrip(replication.AckKind, request), "belongs to no document that was sent")

		stolenAttachment := newDocumentItem(t, "mine/1", "FRGN:4000000000-"+replicaID(77), `{}`)
		stolenAttachment.Attachments = attached[:1]
		must(t, dialMockPeer(t, hub, session).send(stolenAttachment, newDocumentItem(t, "mine/2", mockVector, `{"@metadata":{"@collection":"@failed-deliveries"}}`)))
		if d, _ := hub.replicas[0].document(t, "mine/1"); d.ID == "" || d.Extensions.Attachments != nil || d.Etag > 100 ||
			hub.replicas[0].countByPrefix(t, "mine") != 1 {
			t.Errorf("mine/1 on the hub = %+v, want it to be the only document under mine/, with no attachments and an etag of at most 100", d)
		}
	})
}

// A peer claims writes under the IDs of the hub's replicas that they have not made. If those claims
// were stored, other sinks would treat the hub's real writes as outdated. The second half checks
// the same for counter increments.
func TestExchange_IgnoresForgedWrites(t *testing.T) {
	withEnv(t, func(env *testEnv) {
		t, hub, sink := env.t, env.addGroup(2), env.addGroup(1)
		task := env.addSink(sink, hub, "docs/*").connect(0, 0)
		for i, replica := range hub.replicas {
			id := fmt.Sprint("docs/", i)
			must(t, dialMockPeer(t, hub, task.serverSession).send(newDocumentItem(t, id, mockVector+", FRGN:999-"+replica.db.ID(), `{"n":1}`)))
			settle()
			replica.put(t, id, `{"n":2}`)
			replica.do(t, increment(id))
		}
		settle()
		env.wantSame("", true, hub, sink)

		// The twin group below has the same replica ID as the sink, so the sink's counters look to
		// it like increments of its own. Advance the sink's etags beyond the twin's, so that the
		// twin cannot have made them.
		for range 50 {
			sink.replicas[0].do(t, increment("docs/0"))
		}
		twin := env.addGroup(2, func(g *group) { g.idBase = sink.idBase })
		for _, item := range externalItems(t, sink.replicas[0].db) {
			if item.Kind == bundle.Counters {
				must(t, dialMockPeer(t, twin, task.serverSession).send(item))
			}
		}
		twin.replicas[0].put(t, "docs/0", `{}`)
		if text := twin.replicas[0].dump(t); strings.Contains(text, "counter") {
			t.Errorf("the replica accepted forged counter increments under its own ID:\n%s", text)
		}
	})
}

func TestExchange_RequiresCommonProtocolVersion(t *testing.T) {
	t.Parallel()
	wantRefusal(t, replication.Negotiate([]byte(strings.Replace(mockHello, `"Oldest":1,"Newest":1`, `"Oldest":2,"Newest":3`, 1))), "update the older cluster")
	must(t, replication.Negotiate([]byte(strings.Replace(mockHello, `"Newest":1`, `"Newest":3,"More":true`, 1))))
}

func FuzzHello(f *testing.F) {
	f.Add([]byte(mockHello))
	f.Fuzz(func(_ *testing.T, text []byte) { _ = replication.Negotiate(text) })
}

// FuzzForeignBatch checks that any accepted batch leaves a consistent database, which can forward
// it. Counters and time series travel as encoded rows of five fields. If field0 is not empty and
// the batch has one such item, the arguments field0, field1, field3 and field4 replace those fields
// of its row.
func FuzzForeignBatch(f *testing.F) {
	at := time.Unix(1_700_000_000, 0)
	source := databasetest.Open(f, at)
	source.Store().Configure(func(cfg *docpolicy.Config) { cfg.HasExternalPeers = true })
	source.Store().Documents().Configure(func(cfg *docpolicy.Config) {
		cfg.Revisions = &docpolicy.RevisionConfig{Default: &docpolicy.Revisions{PurgeOnDelete: true}}
	})
	for _, id := range []string{"docs/1", "docs/2"} {
		source.MustPut(id, `{"@metadata":{"@collection":"Docs","@expires":"2050-01-01T00:00:00.0000000Z"}}`)
		source.MustDo(increment(id))
		source.MustDo(appendEntry(id, 1))
	}
	source.MustDo(&database.Delete{ID: "docs/2"})
	kinds := map[bundle.Kind]bool{}
	for _, item := range externalItems(f, source.DB) {
		if item.ChangeVector = mockVector; !kinds[item.Kind] {
			// seed the fields separately, because the fuzzer cannot guess a row's checksum
			if r, _, err := row.Decode(item.Row); err == nil {
				f.Add(replication.EncodeBatch(item), false, r.Field(0), r.Field(1), r.Field(3), r.Field(4))
			}
			f.Add(replication.EncodeBatch(item), true, []byte{}, []byte{}, []byte{}, []byte{})
		}
		kinds[item.Kind] = true
	}
	source.MustClose()
	f.Fuzz(func(t *testing.T, body []byte, preventDeletions bool, field0, field1, field3, field4 []byte) {
		_, items, err := replication.DecodeExternalBatch(body, &replication.Flow{PreventDeletions: preventDeletions})
		if len(items) == 1 && len(field0) > 0 {
			if r, _, decodeErr := row.Decode(items[0].Row); decodeErr == nil && r.Fields() == 5 {
				items[0].Row = row.Append(nil, r.Kind(), field0, field1, r.Field(2), field3, field4)
				_, items, err = replication.DecodeExternalBatch(replication.EncodeBatch(items[0].Item), &replication.Flow{PreventDeletions: preventDeletions})
			}
		}
		if err != nil {
			return
		}
		db := databasetest.Open(t, at)
		defer db.MustClose()
		db.MustPut("docs/1", `{"@metadata":{"@collection":"Docs"}}`)
		// the batch may be rejected
		_ = db.Do(t.Context(), &database.ReplicationBatch{Source: "mock", To: bundle.Position{Own: 1}, External: &bundle.ExternalBatch{Items: items}})
		must(t, db.View(func(tx *storage.ReadTx) error {
			for err := range db.Store().Check(tx) {
				return err
			}
			return nil
		}))
		externalItems(t, db.DB)
	})
}
