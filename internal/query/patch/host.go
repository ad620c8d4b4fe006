package patch

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// host implements the database functions for one run of a script. It records the script's reads and
// writes in the plan.
type host struct {
	tx    storage.Tx
	store *bundle.Store
	state *PlanState
	// values provides the compare-exchange values for cmpxchg. If it is nil, that function is not
	// available.
	values        CompareExchangeReader
	plan          *Plan
	lastWriteByID map[string]int // index in plan.writes of each document's last write, by folded ID
	now           time.Time
}

// ArgumentError reports that a script called a function with an invalid argument. The script can
// catch it.
type ArgumentError struct{ Function, Reason string }

func (e *ArgumentError) Kind() fault.Kind { return fault.Invalid }

func (e *ArgumentError) Error() string { return e.Function + "(): " + e.Reason }

// Call dispatches the patch-specific functions, which neither JavaScript nor package script
// provides.
//
// Where a script passes a document to identify it, as in getMetadata(this), package script replaces
// the document by its ID. Such an argument therefore arrives here as a string.
func (h *host) Call(_ context.Context, name string, args []script.Value) (script.Value, error) {
	c := call{name, args}
	switch name {
	case "load":
		return h.load(c)
	case "getMetadata":
		return h.metadata(c)
	case "lastModified":
		return h.lastModified(c)
	case "put":
		return h.put(c)
	case "del":
		return h.delete(c)
	case "cmpxchg":
		return h.compareExchange(c)
	case "counter", "counterRaw", "incrementCounter", "deleteCounter":
		return h.counter(c)
	}
	switch object, _, _ := strings.Cut(name, "."); object {
	case "timeseries":
		return h.series(c)
	case "archived":
		return h.archival(c)
	case "attachments":
		return h.attachments(c)
	}
	return script.Value{}, &script.UnavailableFunctionError{Name: name}
}

// readExtension calls a function that reads a document extension, such as a counter, and returns
// JSON. It returns that JSON as a script value, and also records it in the plan. The plan stays
// valid only while the function returns the same bytes.
func (h *host) readExtension(read func(tx storage.Tx, store *bundle.Store) ([]byte, error)) (script.Value, error) {
	text, err := read(h.tx, h.store)
	if err != nil {
		return script.Value{}, err
	}
	h.plan.extensionReads = append(h.plan.extensionReads, extensionRead{read, text})
	h.plan.readBytes += cap(text)
	return jsonValue(string(text), h.state.Memory.Use(int64(cap(text)+len(text))))
}

// call is a function name with its arguments.
type call struct {
	name string
	args []script.Value
}

// stringArg returns argument i, which must be a string. argName names the argument in the error.
func (c call) stringArg(i int, argName string) (string, error) {
	if i >= len(c.args) || c.args[i].Doc == nil || c.args[i].Doc.Root().Kind() != jsondoc.String {
		return "", &ArgumentError{c.name, argName + " must be a string"}
	}
	return c.args[i].Doc.Root().Str(), nil
}

// expectedArg returns the concurrency check given by argument i. A missing or null argument means
// no check, "" means that the document must not exist, and any other string is the expected change
// vector.
func (c call) expectedArg(i int) (docstore.Expected, error) {
	if i >= len(c.args) || c.args[i].Doc == nil || c.args[i].Doc.Root().IsNull() {
		return docstore.Any(), nil
	}
	vector, err := c.stringArg(i, "the change vector")
	return docstore.At(vector), err
}

// document returns the script's pending version of a document, if it wrote one. Otherwise it reads
// the document and records the read in the plan.
func (h *host) document(id string) (doc docstore.BorrowedDocument, exists bool, err error) {
	if i, ok := h.lastWriteByID[string(foldID(id))]; ok {
		w := h.plan.writes[i]
		doc.ID, doc.Data = w.ID, w.Data
		return doc, w.Data != nil, nil
	}
	// The script keeps using the document, so its buffer is left to the garbage collector.
	return h.state.get(h.tx, h.store, id, h.plan)
}

// load returns a document, or null if it does not exist. It also returns null if the ID is null,
// empty or not a string, so that load(this.Company) needs no check.
func (h *host) load(c call) (script.Value, error) {
	if len(c.args) == 0 || c.args[0].Doc == nil || c.args[0].Doc.Root().IsNull() {
		return nullValue()
	}
	id, err := c.stringArg(0, "the id")
	if err != nil || id == "" {
		return nullValue()
	}
	doc, exists, err := h.document(id)
	if err != nil || !exists {
		return jsonValue("null", err)
	}
	return script.Value{Doc: doc.Data, ID: doc.ID}, h.state.Memory.Use(int64(doc.HeapBytes()))
}

// metadata returns the metadata of a document, including the properties that the server maintains,
// or null if the document does not exist.
func (h *host) metadata(c call) (script.Value, error) {
	id, err := c.stringArg(0, "the document")
	if err != nil {
		return script.Value{}, err
	}
	doc, exists, err := h.document(id)
	switch {
	case err != nil:
		return script.Value{}, err
	case !exists && equalID(id, h.plan.request.ID): // The patch is creating this document.
		return jsonValue(string(append(jsondoc.AppendString([]byte(`{"@id":`), id), '}')), nil)
	case !exists:
		return nullValue()
	}
	// A document with a pending write has no change vector yet. The script must therefore run again
	// in the writer, after the earlier writes of the command have been applied.
	h.plan.needsReplan = h.plan.needsReplan || doc.ChangeVector == ""
	wrapper, err := jsondoc.Parse(doc.AppendMetadataWithCollection(nil))
	if err != nil {
		return script.Value{}, fmt.Errorf("metadata of %s: %w", id, err)
	}
	metadata, _ := wrapper.Root().Field(docrow.MetadataName)
	return jsonValue(string(metadata.Raw()), nil)
}

// lastModified returns the time of a document's last write in Unix milliseconds, or null if the
// document does not exist. A pending write has no time yet, so reading one makes the script run
// again in the writer, as in host.metadata.
func (h *host) lastModified(c call) (script.Value, error) {
	id, err := c.stringArg(0, "the document")
	if err != nil {
		return script.Value{}, err
	}
	doc, exists, err := h.document(id)
	if err != nil || !exists {
		return jsonValue("null", err)
	}
	h.plan.needsReplan = h.plan.needsReplan || doc.ChangeVector == ""
	return jsonValue(strconv.FormatInt(doc.LastModified.UnixMilli(), 10), nil)
}

// put implements put(id, document, changeVector). It plans a write of a document and returns its
// ID. The server generates the rest of an ID that is empty or ends in "/". An ID that ends in "|"
// is rejected, because completing it requires an identity from the cluster.
func (h *host) put(c call) (script.Value, error) {
	id, err := c.stringArg(0, "the id")
	if err != nil {
		return script.Value{}, err
	}
	if len(c.args) < 2 || c.args[1].Doc == nil || c.args[1].Doc.Root().Kind() != jsondoc.Object {
		return script.Value{}, &ArgumentError{c.name, "the document must be an object"}
	}
	if id == "" || id[len(id)-1] == '/' {
		if id, h.plan.usedEtags, err = h.store.UnusedID(h.tx, id, h.plan.usedEtags); err != nil {
			return script.Value{}, err
		}
		// Record a read of the ID as nonexistent, so that the plan becomes invalid if another write
		// creates a document with this ID first.
		h.plan.reads = append(h.plan.reads, documentRead{id: id})
	}
	if id[len(id)-1] == '|' {
		return script.Value{}, &docstore.IdentityIDError{ID: id}
	}
	return h.write(c, id, c.args[1].Doc, string(jsondoc.AppendString(nil, id)))
}

// delete implements del(id, changeVector). It plans the deletion of a document and returns whether
// the document existed.
func (h *host) delete(c call) (script.Value, error) {
	id, err := c.stringArg(0, "the id")
	if err != nil {
		return script.Value{}, err
	}
	_, exists, err := h.document(id)
	if err != nil {
		return script.Value{}, err
	}
	return h.write(c, id, nil, strconv.FormatBool(exists))
}

// write plans a put of data, or a delete if data is nil. result is the JSON text of the value to
// return to the script. The optional last argument of c is the expected change vector.
func (h *host) write(c call, id string, data jsondoc.Doc, result string) (script.Value, error) {
	vectorArg := 2
	if data == nil {
		vectorArg = 1
	}
	expected, err := c.expectedArg(vectorArg)
	if err != nil {
		return script.Value{}, err
	}
	if expected != docstore.Any() {
		doc, exists, err := h.document(id)
		if err != nil {
			return script.Value{}, err
		}
		if exists && doc.ChangeVector == "" { // An empty change vector would mean a missing document.
			doc.ChangeVector = "(pending in this transaction)"
		}
		if err := expected.Check(c.name, id, doc.ChangeVector); err != nil {
			return script.Value{}, err
		}
	}
	if h.lastWriteByID == nil {
		h.lastWriteByID = map[string]int{}
	}
	h.lastWriteByID[string(foldID(id))] = len(h.plan.writes)
	h.plan.add(Write{ID: id, Data: data})
	return jsonValue(result, nil)
}

// compareExchange returns the compare-exchange value of a key, or null if there is none. Unlike
// other reads, this one is not recorded in the plan, so Plan.IsValid does not check it.
func (h *host) compareExchange(c call) (script.Value, error) {
	key, err := c.stringArg(0, "the key")
	if err != nil {
		return script.Value{}, err
	}
	if h.values == nil {
		return script.Value{}, &script.UnavailableFunctionError{Name: c.name}
	}
	v, ok, err := h.values.CompareExchange(key)
	if err != nil || !ok {
		return jsonValue("null", err)
	}
	return script.Value{Doc: v}, nil
}

func nullValue() (script.Value, error) { return jsonValue("null", nil) }

// jsonValue parses text as a script value. If err is not nil, it returns err instead.
func jsonValue(text string, err error) (script.Value, error) {
	if err != nil {
		return script.Value{}, err
	}
	doc, err := jsondoc.Parse([]byte(text))
	return script.Value{Doc: doc}, err
}

// foldID returns id in the case-folded form by which the store looks up documents.
func foldID(id string) []byte { return docrow.AppendFolded(nil, id) }

// equalID compares IDs as the store does, ignoring case.
func equalID(a, b string) bool { return string(foldID(a)) == string(foldID(b)) }
