package server_test

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// clusterSession simulates a client session that loads documents, changes them, and saves them in
// one cluster-wide transaction.
type clusterSession struct {
	server *server.Server
	cmd    values.Transaction
	// seenVectors[i] is the change vector with which cmd.Documents[i] was loaded.
	seenVectors []string
	read        map[string]string // document bodies by ID; "" for a missing document
}

// loadSession loads documents as a cluster-wide session does. It first reads their atomic guards,
// the compare-exchange values that record which cluster-wide transaction last wrote each document.
// It then reads the documents from a database that has caught up with those guards.
func loadSession(ctx context.Context, s *server.Server, ids ...string) (*clusterSession, error) {
	sess := &clusterSession{server: s, cmd: values.Transaction{Name: "db"}, read: map[string]string{}}
	guards, err := s.ClusterTx().Guards("db", ids)
	if err != nil {
		return nil, err
	}
	db, err := s.ClusterTx().DatabaseAt(ctx, "db", guards.Index)
	if err != nil {
		return nil, err
	}
	return sess, db.View(func(tx *storage.ReadTx) error {
		for _, id := range ids {
			doc, ok, err := db.Store().Get(tx, id)
			if err != nil {
				return err
			}
			vector := ""
			if ok {
				vector = guards.Vector(id, doc.ChangeVector)
				sess.read[id] = string(doc.Data.Text())
			} else {
				_, vector, _ = guards.ForMissingDocument(id)
				sess.read[id] = ""
			}
			sess.cmd.Documents = append(sess.cmd.Documents, values.DocumentWrite{ID: id})
			sess.seenVectors = append(sess.seenVectors, vector)
		}
		return nil
	})
}

// save writes the text that body returns for each loaded document, or deletes the document if the
// text is empty. It returns the Raft index of the transaction.
func (sess *clusterSession) save(ctx context.Context, requestID string, body func(id string) string) (uint64, error) {
	for i := range sess.cmd.Documents {
		sess.cmd.Documents[i].Document = nil
		if text := body(sess.cmd.Documents[i].ID); text != "" {
			sess.cmd.Documents[i].Document = json.RawMessage(text)
		}
	}
	result, _, err := sess.server.ClusterTx().Transact(ctx, requestID, sess.cmd, sess.seenVectors)
	return result.Index, err
}

// documentBodies returns the JSON text of all documents of db, by ID. It also fails the test if the
// consistency check of the store finds a problem.
func documentBodies(t testing.TB, db *database.DB) map[string]string {
	t.Helper()
	bodies := map[string]string{}
	err := db.View(func(tx *storage.ReadTx) error {
		for err := range db.Store().Check(tx) {
			t.Errorf("check: %v", err)
		}
		for d, err := range db.Store().ByPrefix(tx, docstore.PrefixQuery{}) {
			if err != nil {
				return err
			}
			bodies[d.ID] = string(d.Data.Text())
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return bodies
}

// committedTx is an acknowledged transaction, recorded for the comparison with a serial execution.
type committedTx struct {
	index, startedAfter uint64 // its Raft index, and the highest index acknowledged before it began
	read, written       map[string]string
}

// Concurrent sessions are equivalent to a serial execution in the order of their Raft indexes. Each
// session has read what its predecessors wrote, and a transaction that was acknowledged before a
// session began is ordered before that session.
func TestTransactions_AreSerializable(t *testing.T) {
	t.Parallel()
	const sessions, rounds = 8, 60
	s := mustOpen(t, testOptions(memfs.New(memfs.WithoutCrashTracking())))
	db := mustCreate(t, s, "db")
	var mu sync.Mutex // guards the variables below
	var history []committedTx
	var highestAcked uint64
	conflicts := 0
	var wg sync.WaitGroup
	for n := range sessions {
		wg.Go(func() {
			random := rand.New(rand.NewPCG(uint64(n), 7))
			for round := range rounds {
				mu.Lock()
				startedAfter := highestAcked
				mu.Unlock()
				ids := []string{"a", "b", "c", "d"}
				random.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
				sess, err := loadSession(t.Context(), s, ids[:1+random.IntN(3)]...)
				if err != nil {
					t.Error(err)
					return
				}
				written := map[string]string{}
				for id, text := range sess.read {
					written[id] = ""
					// Never delete a missing document, because such a delete checks no guard.
					if text == "" || random.IntN(5) > 0 {
						written[id] = fmt.Sprintf(`{"by":"%d/%d"}`, n, round)
					}
				}
				index, err := sess.save(t.Context(), "", func(id string) string { return written[id] })
				mu.Lock()
				switch {
				case err == nil:
					history, highestAcked = append(history, committedTx{index: index, startedAfter: startedAfter, read: sess.read, written: written}), max(highestAcked, index)
				case fault.Of(err) == fault.Conflict:
					conflicts++
				default:
					t.Error(err)
				}
				mu.Unlock()
				if round%10 == 0 {
					s.ClusterTx().ApplyPending(t.Context())
				}
			}
		})
	}
	wg.Wait()
	slices.SortFunc(history, func(a, b committedTx) int { return cmp.Compare(a.index, b.index) })
	model := map[string]string{}
	for _, c := range history {
		if c.index <= c.startedAfter {
			t.Errorf("transaction %d began after %d was acknowledged, but is not ordered after it", c.index, c.startedAfter)
		}
		for id, text := range c.read {
			if model[id] != text {
				t.Fatalf("transaction %d read %s from document %s, want %s as in a serial execution", c.index, text, id, model[id])
			}
		}
		maps.Copy(model, c.written)
	}
	maps.DeleteFunc(model, func(_, text string) bool { return text == "" })
	if got := documentBodies(t, db); !maps.Equal(got, model) {
		t.Errorf("documents are %v, want %v", got, model)
	}
	t.Logf("%d transactions, %d conflicts", len(history), conflicts)
	if len(history) < rounds || conflicts == 0 {
		t.Error("too few transactions or conflicts for a meaningful test")
	}
	s.ClusterTx().ApplyPending(t.Context())
	if pending, err := s.Cluster().DatabasesWithTransactions(); err != nil || len(pending) > 0 {
		t.Errorf("DatabasesWithTransactions() = %v, %v; want none", pending, err)
	}
}

// putOrdinary stores a document outside of a cluster-wide transaction.
func putOrdinary(ctx context.Context, db *database.DB, id, text string) error {
	data, err := jsondoc.Parse([]byte(text))
	if err != nil {
		return err
	}
	return db.Do(ctx, &database.Put{In: docstore.Put{ID: id, Data: data}})
}

// After a power cut at any operation on the cluster's or the database's environment, each committed
// transaction is applied completely, exactly once, and in order. In particular, an ordinary write
// that followed a transaction is not undone by applying that transaction again.
func TestTransactions_SurvivePowerCuts(t *testing.T) {
	tiertest.Medium(t)
	tiertest.SkipUnderRace(t)
	t.Parallel()
	stride := 1
	if testing.Short() {
		stride = 7
	}
	t.Run("unencrypted", func(t *testing.T) { checkPowerCuts(t, stride, `{}`) })
	t.Run("encrypted", func(t *testing.T) { checkPowerCuts(t, 7, `{"Encrypted":true}`, allowEncryption...) })
}

// checkPowerCuts runs a workload on a database that is created with the given record, and cuts the
// power at every stride-th disk operation. After each restart, the database must contain exactly
// the acknowledged writes, or those and the one write that was in flight.
func checkPowerCuts(t *testing.T, stride int, record string, settings ...string) {
	t.Helper()
	const steps = 5
	// runWorkload returns the number of acknowledged writes. Step i has two: a cluster-wide
	// transaction that puts a, b and c, and then an ordinary write to c. Step 3 also calls
	// ApplyPending, which removes the applied transactions from the cluster's storage, so that the
	// power is cut during that removal too.
	runWorkload := func(fs vfs.FS) (acked int) {
		s, err := server.Open(testOptions(fs, settings...))
		if err != nil {
			return 0
		}
		defer func() { _ = s.Close() }()
		ctx := t.Context()
		if _, err := s.CreateDatabase(ctx, "", state.CreateDatabase{Name: "db", Record: json.RawMessage(record)}); err != nil {
			return 0
		}
		for i := 1; i <= steps; i++ {
			sess, err := loadSession(ctx, s, "a", "b", "c")
			if err != nil {
				return acked
			}
			if _, err := sess.save(ctx, fmt.Sprint("r", i), func(string) string { return fmt.Sprintf(`{"n":%d}`, i) }); err != nil {
				return acked
			}
			acked++
			db, err := s.Database(ctx, "db")
			if err != nil || putOrdinary(ctx, db, "c", fmt.Sprintf(`{"ordinary":%d}`, i)) != nil {
				return acked
			}
			acked++
			if i == 3 {
				s.ClusterTx().ApplyPending(ctx)
			}
		}
		return acked
	}
	// expectedDocuments returns the expected documents after the first n writes.
	expectedDocuments := func(n int) string {
		if n == 0 {
			return "map[]"
		}
		i := (n + 1) / 2
		c := fmt.Sprintf(`{"n":%d}`, i)
		if n%2 == 0 {
			c = fmt.Sprintf(`{"ordinary":%d}`, i)
		}
		return fmt.Sprint(map[string]string{"a": fmt.Sprintf(`{"n":%d}`, i), "b": fmt.Sprintf(`{"n":%d}`, i), "c": c})
	}
	baseline := memfs.New()
	if n := runWorkload(baseline); n != 2*steps {
		t.Fatalf("the run without a power cut stopped after %d writes, want two for each step", n)
	}
	crashImages, unacknowledged := 0, 0
	for op := 0; op < baseline.OpCount(); op += stride {
		disk := memfs.New(memfs.DieAtOp(op))
		acked := runWorkload(disk)
		for _, mode := range memfs.CrashModes() {
			crashImages++
			label := fmt.Sprintf("op %d, %v, %d writes acknowledged", op, mode, acked)
			s, err := server.Open(testOptions(disk.AfterCrash(mode, uint64(op)), settings...))
			if err != nil {
				t.Fatalf("%s: %v", label, err)
			}
			db, err := s.Database(t.Context(), "db")
			switch {
			case errors.As(err, new(*state.DatabaseMissingError)) && acked == 0:
			case err != nil:
				t.Errorf("%s: %v", label, err)
			default:
				if got := fmt.Sprint(documentBodies(t, db)); got != expectedDocuments(acked) && got != expectedDocuments(acked+1) {
					t.Errorf("%s: found %s, want %s or %s", label, got, expectedDocuments(acked), expectedDocuments(acked+1))
				} else if got != expectedDocuments(acked) && acked%2 == 0 {
					unacknowledged++
				}
				retryLastTransaction(t, s, label, acked)
			}
			mustClose(t, s)
		}
	}
	t.Logf("%d crash images, %d of them with an unacknowledged transaction", crashImages, unacknowledged)
	if unacknowledged == 0 {
		t.Error("no power cut fell between a commit and its acknowledgment")
	}
}

// retryLastTransaction sends the request ID of the last acknowledged transaction again, with
// different documents, and checks that this changes nothing. acked is the number of acknowledged
// writes in the workload of checkPowerCuts.
func retryLastTransaction(t *testing.T, s *server.Server, label string, acked int) {
	t.Helper()
	if acked == 0 {
		return
	}
	db := mustDatabase(t, s, "db")
	before := fmt.Sprint(documentBodies(t, db))
	sess, err := loadSession(t.Context(), s, "a", "b", "c")
	if err == nil {
		_, err = sess.save(t.Context(), fmt.Sprint("r", (acked+1)/2), func(string) string { return `{"again":true}` })
	}
	if after := fmt.Sprint(documentBodies(t, db)); err != nil || before != after {
		t.Errorf("%s: after repeating the last request: got %s, want %s: %v", label, after, before, err)
	}
}

func TestTransactions_AreAppliedWhenTheDatabaseReopens(t *testing.T) {
	t.Parallel()
	t.Run("unencrypted", func(t *testing.T) {
		s := mustOpen(t, testOptions(memfs.New()))
		mustCreate(t, s, "db")
		checkAppliedAfterReopen(t, s)
	})
	t.Run("encrypted", func(t *testing.T) {
		s := mustOpen(t, testOptions(memfs.New(), allowEncryption...))
		mustCreateEncrypted(t, s, "db")
		checkAppliedAfterReopen(t, s)
	})
}

// checkAppliedAfterReopen commits a transaction while the database is disabled, and checks that it
// is applied when the database is opened again.
func checkAppliedAfterReopen(t *testing.T, s *server.Server) {
	t.Helper()
	setDisabled := func(disabled bool) {
		t.Helper()
		if _, err := s.SetDisabled(t.Context(), "", state.SetDisabled{Names: []string{"db"}, Disabled: disabled}); err != nil {
			t.Fatal(err)
		}
	}
	setDisabled(true)
	result, err := s.ProposeValues(t.Context(), "", values.Transaction{ // as if another node had proposed it
		Name: "db", Documents: []values.DocumentWrite{{ID: "a", Document: json.RawMessage(`{"n":1}`)}},
	})
	if err != nil {
		t.Fatal(err)
	}
	s.ClusterTx().ApplyPending(t.Context()) // does nothing while the database is closed
	_, err = s.ClusterTx().DatabaseAt(t.Context(), "db", result.Index)
	wantError[*replica.DisabledError](t, err, fault.Unavailable)
	setDisabled(false)
	if got := documentBodies(t, mustDatabase(t, s, "db")); got["a"] != `{"n":1}` {
		t.Errorf("documents after reopening = %v, want the pending transaction applied", got)
	}

	// A transaction that no request waits for is applied by ApplyPending, or by a caller that knows
	// its Raft index.
	for i, apply := range []func(index uint64){
		func(uint64) { s.ClusterTx().ApplyPending(t.Context()) },
		func(index uint64) {
			if _, err := s.ClusterTx().DatabaseAt(t.Context(), "db", index); err != nil {
				t.Error(err)
			}
		},
	} {
		id := fmt.Sprint("later/", i)
		result, err := s.ProposeValues(t.Context(), "", values.Transaction{
			Name: "db", Documents: []values.DocumentWrite{{ID: id, Document: json.RawMessage(`{}`)}},
		})
		if err != nil {
			t.Fatal(err)
		}
		apply(result.Index)
		if got := documentBodies(t, mustDatabase(t, s, "db")); got[id] != `{}` {
			t.Errorf("documents = %v, want the pending transaction applied", got)
		}
	}
}

// A transaction fails if an ordinary write has changed one of its documents since the session
// loaded it. The helper save takes both results of loadSession, and stops the test if the load has
// failed.
func TestTransactions_ConflictWithOrdinaryWrites(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New()))
	db := mustCreate(t, s, "db")
	save := func(sess *clusterSession, err error, text string) error {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		_, err = sess.save(t.Context(), "", func(string) string { return text })
		return err
	}
	sess, err := loadSession(t.Context(), s, "a")
	if err := save(sess, err, `{"n":1}`); err != nil {
		t.Fatal(err)
	}
	stale, err := loadSession(t.Context(), s, "a")
	if err := putOrdinary(t.Context(), db, "a", `{"n":2}`); err != nil {
		t.Fatal(err)
	}
	wantError[*clustertx.StaleDocumentError](t, save(stale, err, `{"n":3}`), fault.Conflict)
	sess, err = loadSession(t.Context(), s, "a")
	if err := save(sess, err, `{"n":4}`); err != nil {
		t.Error(err)
	}
	sess.seenVectors[0] = "nonsense"
	wantError[*clustertx.StaleDocumentError](t, save(sess, nil, `{"n":5}`), fault.Conflict)

	// The atomic guard of document a is the compare-exchange value rvn-atomic/a. A user can delete
	// that value directly, which must not lock the document forever.
	guardIndex := func(key string) (index uint64) {
		err := s.Cluster().ViewValues("db", func(v *values.View) error {
			value, _, err := v.Get(key)
			index = value.Index
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		return index
	}
	cmd := values.DeleteCompareExchange{Name: "db", Key: "rvn-atomic/a", Index: guardIndex("rvn-atomic/a")}
	if _, err := s.ProposeValues(t.Context(), "", cmd); err != nil {
		t.Fatal(err)
	}
	sess, err = loadSession(t.Context(), s, "a")
	if err := save(sess, err, `{"n":6}`); err != nil || guardIndex("rvn-atomic/a") == 0 {
		t.Errorf("save after the guard was deleted = %v, want success and a new guard", err)
	}
	if got := documentBodies(t, db)["a"]; !strings.Contains(got, "6") {
		t.Errorf("document a = %s, want n = 6", got)
	}
}

// An ordinary write that races with a cluster-wide transaction either makes it fail, or is ordered
// before or after it. In each case the transaction is applied completely or not at all.
func TestTransactions_StayAtomicWhenRacingOrdinaryWrites(t *testing.T) {
	t.Parallel()
	s := mustOpen(t, testOptions(memfs.New(memfs.WithoutCrashTracking())))
	db := mustCreate(t, s, "db")
	for i := range 200 {
		sess, err := loadSession(t.Context(), s, "a", "b")
		if err != nil {
			t.Fatal(err)
		}
		ordinary, transactional := fmt.Sprintf(`{"ordinary":%d}`, i), fmt.Sprintf(`{"decided":%d}`, i)
		written := make(chan error, 1)
		go func() { written <- putOrdinary(t.Context(), db, "a", ordinary) }()
		before := sess.read["b"]
		_, err = sess.save(t.Context(), "", func(string) string { return transactional })
		if err := <-written; err != nil {
			t.Fatal(err)
		}
		got := documentBodies(t, db)
		if _, refused := errors.AsType[*clustertx.StaleDocumentError](err); refused {
			if got["a"] != ordinary || got["b"] != before {
				t.Fatalf("round %d: the transaction was refused, but documents are %v; want the ordinary write in a, and b unchanged", i, got)
			}
		} else if err != nil || got["b"] != transactional || got["a"] != transactional && got["a"] != ordinary {
			t.Fatalf("round %d: error %v, documents %v; want the transaction applied completely", i, err, got)
		}
	}
}
