package jsmap

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/script"
)

// host gives a script access to the entry.World of the item that it maps.
type host struct {
	world entry.World
	err   error // an error from mapCtx, which the script must not catch
}

// mapContextError wraps an error of the entry.World and aborts the script.
type worldError struct{ error }

// Kind returns fault.Internal, so that scripts cannot catch the error.
func (worldError) Kind() fault.Kind { return fault.Internal }

// Call runs the host function with the given name.
func (h *host) Call(_ context.Context, name string, args []script.Value) (script.Value, error) {
	id := text(args, 0)
	var v script.Value
	var err error
	switch {
	case h.world == nil:
		return v, &script.NotOfferedError{Name: name}
	case name == "load" && id != "":
		v, err = item(h.world.Load(id, text(args, 1)))
	case name == "noTracking.load" && id != "":
		v, err = item(h.world.Peek(id, text(args, 1)))
	case name == "load" || name == "noTracking.load":
		return null, nil
	case name == "cmpxchg":
		var found jsondoc.Value
		if found, _, err = h.world.CompareExchange(id); err == nil {
			v.Doc = whole(found)
		}
	case name == "getMetadata":
		var found jsondoc.Value
		if found, err = h.world.Metadata(id); err == nil {
			v.Doc = whole(found)
		}
	case name == "attachmentContent":
		content, _, failure := h.world.Attachment(id, text(args, 1))
		if err = failure; err == nil {
			v.Doc, err = jsondoc.Parse(jsondoc.AppendString(nil, string(content)))
		}
	default:
		return v, &script.NotOfferedError{Name: name}
	}
	if err != nil {
		h.err = err
		return v, worldError{err}
	}
	if v.Doc == nil {
		return null, nil
	}
	return v, nil
}

// null is the value of a missing document.
var null = script.Value{Doc: nullDoc()}

func nullDoc() jsondoc.Doc {
	d, err := jsondoc.Parse([]byte("null"))
	if err != nil {
		panic("BUG: jsmap: cannot parse null")
	}
	return d
}

func item(i entry.Item, ok bool, err error) (script.Value, error) {
	if err != nil || !ok {
		return script.Value{}, err
	}
	return script.Value{Doc: whole(i.Value), ID: i.ID}, nil
}

// asDocument returns v as a document, almost always without copying.
func whole(v jsondoc.Value) jsondoc.Doc {
	if d, ok := v.Whole(); ok {
		return d
	}
	return v.Doc()
}

func text(args []script.Value, i int) string {
	if i >= len(args) || args[i].Doc == nil {
		return ""
	}
	return args[i].Doc.Root().Str()
}
