package docapi

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/storage"
)

// clusterBatch is a batch with the transaction mode ClusterWide. It is committed as one Raft
// command, and writes documents and compare-exchange values ("exchanges" in the names below).
//
// Concurrent writes of a document are detected with its atomic guard: a compare-exchange value
// whose index is the Raft index of the last cluster-wide transaction that wrote the document. A
// cluster-wide session is a client session that saves its changes with such batches.
type clusterBatch struct {
	separator       byte // separator for IDs that the server completes
	cmd             values.Transaction
	originalVectors []string // for each document in cmd, the change vector that the client loaded; empty if none
	// one for each command, in order; called after the commit
	resultWriters []func(*clusterOutcome) error
}

// clusterOutcome holds the data needed to write the results of a committed cluster-wide batch. tx
// is a snapshot taken after this node applied the batch, so it may also contain later writes.
type clusterOutcome struct {
	*web.Response
	raftIndex    uint64
	changeVector string // the change vector entry of every document written by the transaction
	now          time.Time
	tx           *storage.ReadTx
	store        *docstore.Store
	// written is set if the transaction was part of a write set. Its documents then lack changeVector.
	written *values.VectorRange
}

// clusterCommandKind is a type of command in a cluster-wide batch, with its decoder.
type clusterCommandKind struct {
	name   string
	decode func(b *clusterBatch, v jsondoc.Value) error
}

var clusterCommandKinds = [...]clusterCommandKind{
	{"PUT", (*clusterBatch).decodePut},
	{"DELETE", (*clusterBatch).decodeDelete},
	{"CompareExchangePUT", (*clusterBatch).decodeExchangePut},
	{"CompareExchangeDELETE", (*clusterBatch).decodeExchangeDelete},
}

// postClusterWide runs the batch in body as one cluster-wide transaction.
func (h *handler) postClusterWide(r *web.Request, body jsondoc.Value) (err error) {
	batch := clusterBatch{separator: h.executor.Separator(r.DB), cmd: values.Transaction{Name: r.DBName}}
	if batch.cmd.Unguarded, err = r.BoolParam("disableAtomicDocumentWrites"); err != nil {
		return err
	}
	copies := clusterWideCopies + min(len(h.server.Cluster().State().Nodes), followerCopiesMax+1) - 1
	// The estimate covers the proposal too, whose wait for memory would count against its timeout.
	// The reservation for parsing already includes a little more than one copy.
	size := int64(len(body.Raw()))
	if err := r.ReserveEstimate(int64(copies)*size-size*9/8, int64(copies)*size*9/4); err != nil {
		return err
	}
	// While the log is written and applied, the buffers of storage briefly hold further copies. They
	// belong to no request, but the process must have room for them.
	if err := r.CheckHeadroom(int64(copies)*size + size*5/4); err != nil {
		return err
	}
	if err := batch.decode(body); err != nil {
		return err
	}
	result, db, err := h.clusterTx.Transact(r.HTTP.Context(), r.RaftRequestID(), batch.cmd, batch.originalVectors)
	if err != nil {
		return err
	}
	r.DB, r.Status = db, http.StatusCreated
	return r.View(func(tx *storage.ReadTx) error {
		tx.SetReserver(nil) // The transaction is committed, so it is too late to refuse the request.
		outcome := clusterOutcome{
			Response: r.Response, raftIndex: result.Index, changeVector: h.transactionChangeVector(r, result.Index),
			now: h.now(), tx: tx, store: r.DB.Store().Documents(), written: result.Transaction.Written,
		}
		outcome.Str(`{"Results":[`)
		for i, writeResult := range batch.resultWriters {
			if i > 0 {
				outcome.Str(`,`)
			}
			if err := writeResult(&outcome); err != nil {
				return err
			}
			tx.ReleasePages()
		}
		outcome.IntField(`],"TransactionIndex":`, int64(result.Index))
		outcome.Str(`}`)
		return nil
	})
}

// transactionChangeVector returns the change vector of a write by the cluster-wide transaction at
// the given Raft index.
func (h *handler) transactionChangeVector(r *web.Request, raftIndex uint64) string {
	return docstore.ClusterTxTag + ":" + strconv.FormatUint(raftIndex, 10) + "-" + render.ClusterTransactionID(h.env, r)
}

func (b *clusterBatch) decode(body jsondoc.Value) error {
	list, err := web.ArrayField(body, "Commands", "commands")
	if err != nil {
		return err
	}
	n := 0
	for item := range list.Items() {
		if err := b.decodeCommand(item); err != nil {
			return fmt.Errorf("entry %d of Commands: %w", n, err)
		}
		n++
	}
	return nil
}

func (b *clusterBatch) decodeCommand(v jsondoc.Value) error {
	if v.Kind() != jsondoc.Object {
		return &web.InvalidError{What: "a command", JSON: web.Truncate(string(v.Raw())), Want: "a JSON object"}
	}
	typ, err := web.StringField(v, "Type")
	if err != nil {
		return err
	}
	names := make([]string, len(clusterCommandKinds))
	for i, k := range clusterCommandKinds {
		if strings.EqualFold(k.name, typ) {
			return k.decode(b, v)
		}
		names[i] = k.name
	}
	return &web.InvalidError{
		What: "property Type", Value: typ, Want: "one of " + strings.Join(names, ", ") + " in a cluster-wide transaction",
	}
}

// readID reads the ID of a document or the key of a compare-exchange value. It rejects IDs that the
// server would have to complete, because another node could generate a different number.
func (b *clusterBatch) readID(v jsondoc.Value) (string, error) {
	id, err := web.StringField(v, "Id")
	if err != nil {
		return "", err
	}
	if id == "" {
		return "", &web.InvalidError{What: "property Id", Want: "a complete ID in a cluster-wide transaction"}
	}
	if last := id[len(id)-1]; last == '|' || last == b.separator {
		return "", &IncompleteIDError{id: id, separator: b.separator}
	}
	return id, nil
}

// readOriginalChangeVector reads the property OriginalChangeVector. It rejects ChangeVector, which
// cluster-wide transactions do not check, so that a client cannot rely on a check that never
// happens.
func (b *clusterBatch) readOriginalChangeVector(v jsondoc.Value) (string, error) {
	if _, present, err := web.LookupStringField(v, "ChangeVector"); present || err != nil {
		if err == nil {
			err = &web.InvalidError{
				What: "property ChangeVector", JSON: "set", Want: "none in a cluster-wide transaction, whose documents have atomic guards",
			}
		}
		return "", err
	}
	return web.StringField(v, "OriginalChangeVector")
}

func (b *clusterBatch) decodePut(v jsondoc.Value) error {
	id, err := b.readID(v)
	if err != nil {
		return err
	}
	originalVector, err := b.readOriginalChangeVector(v)
	if err != nil {
		return err
	}
	// The buffers do not come from the pool, because the Raft log may reference the document after
	// the request has ended.
	scratch := bulkRequest{buffers: new(bulkBuffers), generatedPuts: map[string]*database.Put{}}
	put, err := scratch.decodePut(v)
	if err != nil {
		return err
	}
	in := put.cmd.(*database.Put).In //nolint:forcetypeassert // it is what decodePut makes
	if err := docstore.CheckPut(id, in.Data); err != nil {
		return err
	}
	b.addDocument(values.DocumentWrite{ID: id, Document: in.Data.Text(), SaveBefore: in.SaveBefore}, originalVector, func(o *clusterOutcome) error {
		result, err := o.putResult(id)
		writePutResult(o.Response, &database.Put{Out: result})
		return err
	})
	return nil
}

// decodeDelete decodes a DELETE. Its result reports the document as deleted only if the document
// has a tombstone whose change vector includes this transaction.
func (b *clusterBatch) decodeDelete(v jsondoc.Value) error {
	id, err := b.readID(v)
	if err != nil {
		return err
	}
	originalVector, err := b.readOriginalChangeVector(v)
	if err == nil {
		err = docstore.CheckID(id)
	}
	if err != nil {
		return err
	}
	b.addDocument(values.DocumentWrite{ID: id}, originalVector, func(o *clusterOutcome) error {
		tombstone, deleted, err := o.store.Tombstone(o.tx, id)
		deleted = deleted && !tombstone.IsRedundant && o.includesTransaction(tombstone.ChangeVector)
		if !deleted {
			tombstone.ChangeVector = ""
		}
		writeDeleteResult(o.Response, id, deleted, tombstone.ChangeVector)
		return err
	})
	return nil
}

func (b *clusterBatch) addDocument(d values.DocumentWrite, originalVector string, writeResult func(*clusterOutcome) error) {
	b.cmd.Documents = append(b.cmd.Documents, d)
	b.originalVectors = append(b.originalVectors, originalVector)
	b.resultWriters = append(b.resultWriters, writeResult)
}

func (b *clusterBatch) decodeExchangePut(v jsondoc.Value) error {
	key, index, err := b.readExchangeKey(v)
	if err != nil {
		return err
	}
	value, ok := v.Field("Document")
	if !ok || value.Kind() != jsondoc.Object {
		return &web.InvalidError{What: "property Document of a CompareExchangePUT", Want: `an object with the value in "Object"`}
	}
	object, metadata, err := splitExchangeValue(value)
	if err != nil {
		return err
	}
	put, err := values.NewPutCompareExchange("", key, index, object, metadata)
	b.addExchange("CompareExchangePUT", values.ExchangeWrite{Key: key, Index: index, Value: put.Value, Expires: put.Expires})
	return err
}

func (b *clusterBatch) decodeExchangeDelete(v jsondoc.Value) error {
	key, index, err := b.readExchangeKey(v)
	b.addExchange("CompareExchangeDELETE", values.ExchangeWrite{Key: key, Index: index})
	return err
}

// readExchangeKey reads the key of a compare-exchange value, and the index that the value must have
// for the transaction to commit. The index of a value is the Raft index of its last change; 0 means
// that the value must not exist.
func (b *clusterBatch) readExchangeKey(v jsondoc.Value) (key string, index uint64, err error) {
	if key, err = b.readID(v); err != nil {
		return "", 0, err
	}
	n, err := web.IntField(v, "Index", 0)
	return key, uint64(n), err
}

func (b *clusterBatch) addExchange(typ string, write values.ExchangeWrite) {
	b.cmd.Exchanges = append(b.cmd.Exchanges, write)
	b.resultWriters = append(b.resultWriters, func(o *clusterOutcome) error {
		o.Str(`{"Type":"` + typ + `","Key":`)
		o.Quote(write.Key)
		o.IntField(`,"Index":`, int64(o.raftIndex))
		o.Str(`}`)
		return nil
	})
}

// putResult returns the version of a document that the transaction wrote. If an ordinary write has
// since replaced the stored document, putResult returns the transaction's own change vector instead
// of the stored one. The client has not seen that later write, so its next concurrency check must
// fail.
func (o *clusterOutcome) putResult(id string) (database.PutResult, error) {
	doc, ok, err := o.store.GetWithoutBody(o.tx, id)
	result := database.PutResult{
		ID: id, Collection: docstore.EmptyCollection, ChangeVector: o.changeVector, LastModified: o.now,
		Flags: docstore.FromClusterTransaction,
	}
	if ok {
		result.ID, result.Collection = doc.ID, doc.Collection
	}
	if o.written != nil {
		result.ChangeVector = o.written.First
	}
	mayBeOwnVersion := o.written != nil || doc.Flags&docstore.FromClusterTransaction != 0
	if ok && mayBeOwnVersion && o.includesTransaction(doc.ChangeVector) {
		result.ChangeVector, result.LastModified, result.Flags = doc.ChangeVector, doc.LastModified, doc.Flags
	}
	return result, err
}

// includesTransaction reports whether changeVector belongs to this transaction or to a later write
// on top of it. For a transaction in a write set, later writes do not count.
func (o *clusterOutcome) includesTransaction(changeVector string) bool {
	if o.written != nil {
		return o.written.Contains(changeVector)
	}
	return strings.Contains(changeVector, o.changeVector)
}

// LoadGuards holds the atomic guards of the documents that a cluster-wide session loads.
type LoadGuards struct{ clustertx.Guards }

// IsClusterWide reports whether r is a load of a cluster-wide session.
func IsClusterWide(r *web.Request) bool {
	return strings.EqualFold(r.Params.Get("txMode"), "ClusterWide")
}

// ViewWithGuards calls read with a snapshot in which to load ids, like Request.View. If clusterWide
// is set, the read is linearizable and also receives the atomic guards of ids.
//
// guards is nil if clusterWide is not set. It is also nil if the request is already bound to a
// snapshot (r.SnapshotToken or r.Tx), because the guards could then be newer than the documents.
func ViewWithGuards(
	env *web.Env, r *web.Request, ids []string, clusterWide bool, read func(tx *storage.ReadTx, guards *LoadGuards) error,
) error {
	if !clusterWide || r.SnapshotToken != "" || r.Tx != nil {
		return r.View(func(tx *storage.ReadTx) error { return read(tx, nil) })
	}
	return env.ClusterTx.View(r.HTTP.Context(), r.DBName, ids, r.Hold(), func(v clustertx.Snapshot) error {
		r.DB = v.DB
		return read(v.Tx, &LoadGuards{v.Guards})
	})
}

// orphanedGuard is the atomic guard of a document that does not exist.
type orphanedGuard struct {
	id           string // as spelled in the request
	raftIndex    uint64
	changeVector string
}

// findOrphaned returns the remaining guards of the documents that were not found. loaded has one
// entry for each element of ids. The session needs these guards to create the documents again. g
// may be nil.
func (g *LoadGuards) findOrphaned(loaded []render.LoadedDocument, ids []string) (guards []orphanedGuard) {
	if g == nil {
		return nil
	}
	for i, id := range ids {
		if index, vector, ok := g.ForMissingDocument(id); ok && !loaded[i].Found {
			guards = append(guards, orphanedGuard{id: id, raftIndex: index, changeVector: vector})
		}
	}
	return guards
}

// writeGuardIncludes appends guards as properties of the included compare-exchange values. The key
// is values.GuardPrefix followed by the ID as the client spelled it, because clients look the guard
// up that way.
func writeGuardIncludes(r *web.Response, guards []orphanedGuard) {
	for i, g := range guards {
		if i > 0 {
			r.Str(`,`)
		}
		r.Quote(values.GuardPrefix + g.id)
		r.Str(`:{"Key":`)
		r.Quote(values.GuardPrefix + g.id)
		r.IntField(`,"Index":`, int64(g.raftIndex))
		r.Str(`,"ChangeVector":`)
		r.Quote(g.changeVector)
		r.Str(`,"Value":{"Object":null}}`)
	}
}
