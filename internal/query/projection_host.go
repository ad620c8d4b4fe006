package query

import (
	"context"
	"fmt"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/timeseries"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
)

// scriptHost is the database as the scripts of a query see it. Scripts can read data and add
// includes, but cannot write.
type scriptHost struct{ p *projector }

// Call runs the host function with the given name.
func (h *scriptHost) Call(_ context.Context, name string, args []script.Value) (script.Value, error) {
	r := h.p.r
	idOrKey := stringArgument(args, 0)
	switch name {
	case "load":
		return h.load(idOrKey)
	case "getMetadata", "lastModified":
		return h.metadata(name, idOrKey)
	case "counter", "counterRaw":
		return h.counter(name, idOrKey, stringArgument(args, 1))
	case "cmpxchg":
		if r.db.CompareExchange == nil {
			break
		}
		doc, ok, err := r.db.CompareExchange.CompareExchange(idOrKey)
		if !ok {
			doc = jsonNull
		}
		return script.Value{Doc: doc}, err
	case "include":
		h.forEachString(args, r.included.addID)
		return script.Value{}, nil
	case "includes.cmpxchg":
		h.forEachString(args, r.included.addCompareExchangeKey)
		return script.Value{}, nil
	case "timeseries.get":
		from, err := instantArgument(name, args, 2, timeseries.InstantMin)
		if err != nil {
			return script.Value{}, err
		}
		to, err := instantArgument(name, args, 3, timeseries.InstantMax)
		if err != nil {
			return script.Value{}, err
		}
		return parseScriptValue(patch.SeriesEntries(r.tx, r.db.Store, idOrKey, stringArgument(args, 1), from, to))
	case "declaredTimeSeries":
		return h.callDeclaredSeries(args)
	case "timeseries.getStats":
		return parseScriptValue(patch.SeriesStats(r.tx, r.db.Store, idOrKey, stringArgument(args, 1)))
	}
	return script.Value{}, &script.UnavailableFunctionError{Name: name}
}

// forEachString calls fn with each string among args, including the items of arrays.
func (h *scriptHost) forEachString(args []script.Value, fn func(string)) {
	for _, arg := range args {
		if arg.Doc != nil {
			arg.Doc.Root().Flatten(func(v jsondoc.Value) bool {
				if v.Kind() == jsondoc.String {
					fn(v.Str())
				}
				return true
			})
		}
	}
}

// load returns a document, or null. A value that is not an ID also gives null, so that
// load(o.Company) needs no check.
func (h *scriptHost) load(id string) (script.Value, error) {
	read := h.document
	if id != "" && h.p.r.plan.revisions { // bypass the row, which holds a pair of revisions
		read = h.p.r.loadRelated
	}
	doc, err := read(id)
	if doc == nil {
		return script.Value{Doc: jsonNull}, err
	}
	return script.Value{Doc: doc.Data, ID: doc.ID}, nil
}

// document returns the document with the given ID, or nil. Scripts most often request the row's own
// document, which needs no lookup.
func (h *scriptHost) document(id string) (*docstore.Document, error) {
	if id == "" {
		return nil, nil
	}
	if row := &h.p.row.Document; row.ID == id {
		return row, nil
	}
	return h.p.r.loadRelated(id)
}

func (h *scriptHost) metadata(function, id string) (script.Value, error) {
	doc, err := h.document(id)
	switch {
	case doc == nil:
		return script.Value{Doc: jsonNull}, err
	case function == "lastModified":
		return parseScriptValue(strconv.AppendInt(nil, doc.LastModified.UnixMilli(), 10), nil)
	}
	metadata, _ := h.p.slots.Metadata(doc).Field(metadataName)
	return script.Value{Doc: metadata.Doc()}, nil
}

// counter returns the total of a counter or, for counterRaw, the contribution of each replica.
func (h *scriptHost) counter(function, id, name string) (script.Value, error) {
	counter, ok, err := h.p.r.db.Store.Counter(h.p.r.tx, id, name)
	switch {
	case err != nil || !ok:
		return script.Value{Doc: jsonNull}, err
	case function == "counter":
		return parseScriptValue(strconv.AppendInt(nil, counter.Total, 10), nil)
	}
	text := []byte{'{'}
	for replicaID, value := range counter.Parts.ByReplica {
		if len(text) > 1 {
			text = append(text, ',')
		}
		text = strconv.AppendInt(append(jsondoc.AppendString(text, replicaID), ':'), value, 10)
	}
	return parseScriptValue(append(text, '}'), nil)
}

// callDeclaredSeries evaluates a call to a "declare timeseries" function. args holds the name of
// the function and then the arguments of the call; a document is passed as its ID.
func (h *scriptHost) callDeclaredSeries(args []script.Value) (script.Value, error) {
	s := h.p.r.plan.series[stringArgument(args, 0)]
	if s == nil {
		return script.Value{}, &script.UnavailableFunctionError{Name: "declaredTimeSeries"}
	}
	values := make([]jsondoc.Doc, len(args)-1)
	for i, arg := range args[1:] {
		if values[i] = arg.Doc; arg.Doc == nil {
			values[i] = jsonNull
		}
	}
	return parseScriptValue(h.p.appendSeries(nil, s, values))
}

func stringArgument(args []script.Value, i int) string {
	if i >= len(args) || args[i].Doc == nil {
		return ""
	}
	return args[i].Doc.Root().Str()
}

// instantArgument parses argument i as a date or as Unix milliseconds. It returns fallback if the
// argument is omitted.
func instantArgument(function string, args []script.Value, i int, fallback timeseries.Instant) (timeseries.Instant, error) {
	if i >= len(args) || args[i].Doc == nil {
		return fallback, nil
	}
	return parseInstant(function, args[i].Doc.Root(), fallback)
}

func parseInstant(function string, v jsondoc.Value, fallback timeseries.Instant) (timeseries.Instant, error) {
	if v.IsNull() {
		return fallback, nil
	}
	if ms, ok := v.Int64(); ok {
		return timeseries.Instant(ms), nil
	}
	at, err := timestamp.ParseDate(v.Str())
	if err != nil {
		return 0, &patch.ArgumentError{Function: function, Reason: fmt.Sprintf("%.60s is not a valid date", v.Raw())}
	}
	return timeseries.InstantOf(at), nil
}

// parseScriptValue converts JSON text to a script value. If err is not nil, it returns err instead.
func parseScriptValue(text []byte, err error) (script.Value, error) {
	if err != nil {
		return script.Value{}, err
	}
	doc, err := jsondoc.Parse(text)
	return script.Value{Doc: doc}, err
}
