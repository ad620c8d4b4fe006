package docapi

import (
	"unsafe"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// getCounters returns the requested counters of a document, with null for a missing one. Without
// names, it returns all of them.
func (h *handler) getCounters(r *web.Request) error {
	id := r.Params.Get("docId")
	if id == "" {
		return &web.InvalidError{What: "parameter docId", Want: "the document ID"}
	}
	perReplica, err := r.BoolParam("full")
	if err != nil {
		return err
	}
	names := r.Params.All("counter")
	return r.View(func(tx *storage.ReadTx) error {
		list := counterList{Response: r.Response, perReplica: perReplica}
		r.Str(`{"Counters":[`)
		err := list.appendStored(tx, r.DB.Store(), id, names)
		r.Str(`]}`)
		return err
	})
}

// counterOpKinds maps the lower-case operation types that clients send to counter operations.
var counterOpKinds = map[string]counter.OpKind{
	"get": counter.Get, "getall": counter.GetAll,
	"increment": counter.Increment, "put": counter.Put, "delete": counter.Delete,
}

// postCounters runs counter operations on any number of documents in one transaction. A request
// that only reads counters bypasses the write queue; clients send one when the counter names do not
// fit in a URL.
func (h *handler) postCounters(r *web.Request) error {
	var body jsondoc.Value
	err := r.ParseBody(web.BatchBody, func(text []byte) (err error) {
		body, err = web.ParseObject(text)
		return err
	})
	if err != nil {
		return err
	}
	perReplica, err := web.BoolField(body, "ReplyWithAllNodesValues")
	if err != nil {
		return err
	}
	documents, err := web.ArrayField(body, "Documents", "documents with operations")
	if err != nil {
		return err
	}
	if err := r.Reserve(estimateCounterCommandsBytes(documents)); err != nil {
		return err
	}
	batch := database.Batch{Commands: make([]database.Command, 0, documents.Len())}
	hasWrites, decodedBytes := false, int64(0)
	for item := range documents.Items() {
		c, err := decodeCounterOps(item, perReplica)
		if err != nil {
			return err
		}
		batch.Commands = append(batch.Commands, c)
		hasWrites = hasWrites || modifiesCounters(c)
		decodedBytes += counterCommandBytes(c)
	}
	list := counterList{Response: r.Response, perReplica: perReplica}
	if hasWrites {
		r.KeepOnly(decodedBytes)
		if err := reserveResults(r, batch.Commands, false); err != nil {
			return err
		}
		if err := r.DB.Do(r.HTTP.Context(), &batch); err != nil {
			return err
		}
		r.Str(`{"Counters":[`)
		for _, cmd := range batch.Commands {
			if c, ok := cmd.(*database.ChangeCounters); ok {
				if err := list.appendResults(c); err != nil {
					return err
				}
			}
		}
		r.Str(`]}`)
		return nil
	}
	return r.View(func(tx *storage.ReadTx) error {
		r.Str(`{"Counters":[`)
		for _, cmd := range batch.Commands {
			c, _ := cmd.(*database.ChangeCounters)
			for _, op := range c.Ops {
				var names []string
				if op.Kind == counter.Get {
					names = []string{op.Name}
				}
				if err := list.appendStored(tx, r.DB.Store(), c.ID, names); err != nil {
					return err
				}
			}
		}
		r.Str(`]}`)
		return nil
	})
}

func modifiesCounters(c *database.ChangeCounters) bool {
	for _, op := range c.Ops {
		if op.Kind != counter.Get && op.Kind != counter.GetAll {
			return true
		}
	}
	return false
}

// estimateCounterCommandsBytes returns the memory for decoding a list of documents with operations. It
// omits their IDs and names, which take the place of the body's text.
func estimateCounterCommandsBytes(documents jsondoc.Value) (n int64) {
	for item := range documents.Items() {
		operations, _ := item.Field("Operations")
		n += int64(unsafe.Sizeof(database.ChangeCounters{}))
		n += int64(unsafe.Sizeof(counter.Op{})) * int64(operations.Len())
	}
	return n
}

// counterCommandBytes returns the memory of a decoded command.
func counterCommandBytes(c *database.ChangeCounters) int64 {
	n := int64(unsafe.Sizeof(*c)) + int64(len(c.ID))
	for _, op := range c.Ops {
		n += int64(unsafe.Sizeof(op)) + int64(len(op.Name))
	}
	return n
}

// decodeCounterOps decodes a document ID with a list of operations on its counters. If perReplica is
// true, their results include the value of each replica.
func decodeCounterOps(v jsondoc.Value, perReplica bool) (*database.ChangeCounters, error) {
	if v.Kind() != jsondoc.Object {
		return nil, &web.InvalidError{
			What: "operations on counters", JSON: web.Truncate(string(v.Raw())), Want: "a JSON object with DocumentId and Operations",
		}
	}
	id, err := web.StringField(v, "DocumentId")
	if err == nil && id == "" {
		err = &web.InvalidError{What: "property DocumentId", Want: "the document ID"}
	}
	if err != nil {
		return nil, err
	}
	list, err := web.ArrayField(v, "Operations", "operations on counters")
	if err != nil {
		return nil, err
	}
	c := &database.ChangeCounters{ID: id, Ops: make([]counter.Op, 0, list.Len())}
	for item := range list.Items() {
		op, err := decodeCounterOp(item)
		if err != nil {
			return nil, err
		}
		op.OmitsParts = !perReplica
		c.Ops = append(c.Ops, op)
	}
	return c, nil
}

// decodeCounterOp decodes one operation on a counter. The property Delta is the amount of an
// Increment or the new value of a Put, and defaults to 1.
func decodeCounterOp(v jsondoc.Value) (op counter.Op, err error) {
	if v.Kind() != jsondoc.Object {
		return op, &web.InvalidError{What: "an operation on a counter", JSON: web.Truncate(string(v.Raw())), Want: "a JSON object"}
	}
	typ, err := web.StringField(v, "Type")
	if err != nil {
		return op, err
	}
	var ok bool
	if op.Kind, ok = counterOpKinds[unicode15.ToLower(typ)]; !ok {
		return op, &web.InvalidError{What: "property Type of an operation on a counter", Value: typ, Want: "Increment, Put, Delete, Get or GetAll"}
	}
	if op.Kind == counter.GetAll {
		return op, nil
	}
	if op.Name, err = web.StringField(v, "CounterName"); err != nil {
		return op, err
	}
	delta, present := v.Field("Delta")
	switch {
	case op.Kind == counter.Get || op.Kind == counter.Delete:
		return op, nil
	case !present || delta.Kind() == jsondoc.Null:
		op.Value = 1
	default:
		if op.Value, ok = delta.Int64(); !ok {
			return op, web.FieldError("Delta", delta, "a 64-bit integer")
		}
	}
	return op, nil
}

// counterList appends counters to a JSON array in the response.
type counterList struct {
	*web.Response
	perReplica bool // whether to include each replica's contribution to the total value
	nonEmpty   bool // whether the array already has an element
}

// beginElement writes the comma that precedes every element but the first.
func (l *counterList) beginElement() {
	if l.nonEmpty {
		l.Str(`,`)
	}
	l.nonEmpty = true
}

// appendStored appends the stored counters with these names, with null for a missing one. If names
// is empty, it appends all counters of the document. If there turns out to be nothing to append, it
// removes the comma that it has already written.
func (l *counterList) appendStored(tx storage.Tx, store *bundle.Store, id string, names []string) (err error) {
	if err := l.FlushIfFull(); err != nil {
		return err
	}
	if len(names) == 0 {
		return l.appendAll(tx, store, id)
	}
	lenBeforeComma, wasNonEmpty := len(l.Buf), l.nonEmpty
	l.beginElement()
	lenAfterComma := len(l.Buf)
	if l.Buf, err = store.AppendCounters(l.Buf, tx, id, names, l.perReplica); len(l.Buf) == lenAfterComma {
		l.Buf, l.nonEmpty = l.Buf[:lenBeforeComma], wasNonEmpty
	}
	return err
}

func (l *counterList) appendAll(tx storage.Tx, store *bundle.Store, id string) error {
	for c, err := range store.Counters(tx, id) {
		if err != nil {
			return err
		}
		l.appendCounter(id, &c)
		if err := l.FlushIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// appendResults appends the result of each operation of c, in order. Deletes have no result.
func (l *counterList) appendResults(c *database.ChangeCounters) error {
	for i, op := range c.Ops {
		out := &c.Out.Outcomes[i]
		switch {
		case op.Kind == counter.Delete:
		case op.Kind == counter.GetAll:
			for j := range c.Out.Lists[i] {
				l.appendCounter(c.Out.ID, &c.Out.Lists[i][j])
			}
		case !out.Exists:
			l.beginElement()
			l.Str(`null`)
		default:
			l.appendOutcome(c, i)
		}
		if err := l.FlushResultsIfFull(); err != nil {
			return err
		}
	}
	return nil
}

// appendOutcome appends the counter that operation i of c affected, with the name spelled as in the
// operation.
func (l *counterList) appendOutcome(c *database.ChangeCounters, i int) {
	named := c.Out.Outcomes[i].Counter
	named.Name = c.Ops[i].Name
	l.appendCounter(c.Out.ID, &named)
}

func (l *counterList) appendCounter(id string, c *counter.Counter) {
	l.beginElement()
	l.Buf = bundle.AppendCounter(l.Buf, id, c, l.perReplica)
}

// decodeCounters decodes a Counters command of a batch.
func (*bulkRequest) decodeCounters(v jsondoc.Value) (bulkCommand, error) {
	counters, ok := v.Field("Counters")
	if !ok {
		return bulkCommand{}, &web.InvalidError{What: "property Counters", Want: "an object with DocumentId and Operations"}
	}
	c, err := decodeCounterOps(counters, false)
	return bulkCommand{cmd: c}, err
}

// writeCountersResult writes the result of a Counters command. It lists the final value of each
// counter that the command names or lists, if the counter still exists. A long list is streamed.
func writeCountersResult(r *web.Response, c *database.ChangeCounters) error {
	r.Str(`{"Type":"Counters","Id":`)
	r.Quote(c.Out.ID)
	r.Str(`,"CountersDetail":{"Counters":[`)
	lastOpIndex := map[string]int{} // of the counters that exist at the end
	for i := range c.Ops {
		if name := unicode15.ToLower(c.Ops[i].Name); c.Out.Outcomes[i].Exists {
			lastOpIndex[name] = i
		} else {
			delete(lastOpIndex, name)
		}
		for _, listed := range c.Out.Lists[i] {
			lastOpIndex[unicode15.ToLower(listed.Name)] = i
		}
	}
	isLast := func(name string, i int) bool {
		last, ok := lastOpIndex[unicode15.ToLower(name)]
		return ok && last == i
	}
	list := counterList{Response: r}
	for i := range c.Ops {
		for _, listed := range c.Out.Lists[i] {
			if isLast(listed.Name, i) {
				list.appendCounter(c.Out.ID, &listed)
			}
		}
		if c.Out.Outcomes[i].Exists && isLast(c.Ops[i].Name, i) {
			list.appendOutcome(c, i)
		}
		if len(lastOpIndex) > keptDocumentsMax {
			if err := r.FlushResultsIfFull(); err != nil {
				return err
			}
		}
	}
	r.Str(`]}`)
	writeDocumentChangeVectors(r, c.Out.Previous, c.Out.ChangeVector)
	r.Str(`}`)
	return nil
}
