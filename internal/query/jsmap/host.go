package jsmap

import (
	"cmp"
	"context"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/embedding"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/script"
)

// host gives a script access to the entry.MapContext of the item that it maps. For a reduce, mapCtx
// is nil, and no host function is available.
type host struct {
	mapCtx entry.MapContext
	itemID string
	err    error // an error from mapCtx; Map returns it unchanged, whatever the script does
}

// mapContextError wraps an error of the entry.MapContext and aborts the script.
type mapContextError struct{ error }

// Kind returns fault.Internal, so that scripts cannot catch the error.
func (mapContextError) Kind() fault.Kind { return fault.Internal }

// Call runs the host function with the given name. Each function reads from the entry.MapContext,
// and returns null if there is nothing to read. The first argument is a document ID or, for
// cmpxchg, the key of a compare-exchange value. The second is the name of the attachment for
// attachmentContent, and the collection that the document must be in for load and noTracking.load.
// These two differ as entry.MapContext.Load and Peek do.
func (h *host) Call(_ context.Context, name string, args []script.Value) (script.Value, error) {
	id := stringArg(args, 0)
	var v script.Value
	var err error
	switch {
	case h.mapCtx == nil:
		return v, &script.UnavailableFunctionError{Name: name}
	case name == "load" && id != "":
		v, err = loadedValue(h.mapCtx.Load(id, stringArg(args, 1)))
	case name == "noTracking.load" && id != "":
		v, err = loadedValue(h.mapCtx.Peek(id, stringArg(args, 1)))
	case name == "load" || name == "noTracking.load":
		return nullValue, nil
	case name == "cmpxchg":
		var found jsondoc.Value
		if found, _, err = h.mapCtx.CompareExchange(id); err == nil {
			v.Doc = asDocument(found)
		}
	case name == "getMetadata":
		var found jsondoc.Value
		if found, err = h.mapCtx.Metadata(id); err == nil {
			v.Doc = asDocument(found)
		}
	case name == "attachmentContent":
		content, _, attachmentErr := h.mapCtx.Attachment(id, stringArg(args, 1))
		if err = attachmentErr; err == nil {
			v.Doc, err = jsondoc.Parse(jsondoc.AppendString(nil, string(content)))
		}
	case name == "attachmentStream":
		content, _, attachmentErr := h.mapCtx.Attachment(id, stringArg(args, 1))
		if err = attachmentErr; err == nil {
			v.Doc, err = jsondoc.Parse(embedding.AppendJSON(nil, content))
		}
	case name == "loadVector":
		v.Doc, err = entry.LoadVectors(h.mapCtx, embedding.Stored{
			SourceID: cmp.Or(id, h.itemID), SourceCollection: stringArg(args, 1), Path: stringArg(args, 2), Task: stringArg(args, 3),
		})
	default:
		return v, &script.UnavailableFunctionError{Name: name}
	}
	if err != nil {
		h.err = err
		return v, mapContextError{err}
	}
	if v.Doc == nil {
		return nullValue, nil
	}
	return v, nil
}

// nullValue is the value of a missing document.
var nullValue = script.Value{Doc: nullDoc()}

func nullDoc() jsondoc.Doc {
	d, err := jsondoc.Parse([]byte("null"))
	if err != nil {
		panic("BUG: jsmap: cannot parse null")
	}
	return d
}

func loadedValue(item entry.Item, ok bool, err error) (script.Value, error) {
	if err != nil || !ok {
		return script.Value{}, err
	}
	return script.Value{Doc: asDocument(item.Value), ID: item.ID}, nil
}

// asDocument returns v as a document. It copies v only if v is not the root of its document, which
// is rare.
func asDocument(v jsondoc.Value) jsondoc.Doc {
	if d, ok := v.EnclosingDoc(); ok {
		return d
	}
	return v.Doc()
}

func stringArg(args []script.Value, i int) string {
	if i >= len(args) || args[i].Doc == nil {
		return ""
	}
	return args[i].Doc.Root().Str()
}
