package patch

import (
	"encoding/json"
	"maps"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/counter"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// counter implements the script functions counter, counterRaw, incrementCounter and deleteCounter.
// Their first two arguments are the document's ID and the counter's name. The optional third
// argument of incrementCounter is the amount, 1 by default.
func (h *host) counter(c call) (script.Value, error) {
	id, err := c.stringArg(0, "the document")
	if err != nil {
		return script.Value{}, err
	}
	name, err := c.stringArg(1, "the name of the counter")
	if err != nil {
		return script.Value{}, err
	}
	op := counter.Op{Name: name, Kind: counter.Delete}
	switch c.name {
	case "counter":
		return h.readCounter(id, name)
	case "counterRaw":
		return h.readCounterParts(id, name)
	case "incrementCounter":
		op.Kind, op.Value = counter.Increment, 1
		if len(c.args) > 2 && c.args[2].Doc == nil && h.plan.isStrict {
			return script.Value{}, fault.Errorf(fault.Invalid,
				"%s(): the amount is undefined: check its name, or omit it to add 1", c.name)
		}
		if len(c.args) > 2 && c.args[2].Doc != nil {
			var isInteger bool
			if op.Value, isInteger = c.args[2].Doc.Root().Int64(); !isInteger {
				return script.Value{}, &ArgumentError{c.name, "a counter can only be changed by integers"}
			}
		}
	}
	h.plan.add(Write{ID: id, Counter: &op})
	return script.Value{}, nil
}

// readCounter returns the total of a counter, including the script's pending changes, or null if
// the counter does not exist.
func (h *host) readCounter(id, name string) (script.Value, error) {
	stored, err := h.readExtension(func(tx storage.Tx, store *bundle.Store) ([]byte, error) {
		c, ok, err := store.Counter(tx, id, name)
		if err != nil || !ok {
			return []byte("null"), err
		}
		return strconv.AppendInt(nil, c.Total, 10), nil
	})
	if err != nil {
		return script.Value{}, err
	}
	total, exists := stored.Doc.Root().Int64()
	for _, w := range h.plan.writes {
		if w.Counter == nil || !equalID(w.ID, id) || !equalID(w.Counter.Name, name) {
			continue
		}
		total += w.Counter.Value
		if exists = w.Counter.Kind != counter.Delete; !exists {
			total = 0
		}
	}
	if !exists {
		return nullValue()
	}
	return jsonValue(strconv.FormatInt(total, 10), nil)
}

// readCounterParts is like readCounter, but returns an object with the contribution of each
// replica. Pending increments count for this replica.
func (h *host) readCounterParts(id, name string) (script.Value, error) {
	var pending []counter.Op
	for _, w := range h.plan.writes {
		if w.Counter != nil && equalID(w.ID, id) && equalID(w.Counter.Name, name) {
			pending = append(pending, *w.Counter)
		}
	}
	return h.readExtension(func(tx storage.Tx, store *bundle.Store) ([]byte, error) {
		c, ok, err := store.Counter(tx, id, name)
		if err != nil {
			return nil, err
		}
		parts := map[string]int64{}
		if ok {
			maps.Insert(parts, c.Parts.ByReplica)
		}
		tag, writerID := store.LastWriter()
		for _, op := range pending {
			if op.Kind == counter.Delete {
				clear(parts)
			} else {
				parts[tag+"-"+writerID] += op.Value
			}
		}
		if len(parts) == 0 {
			return []byte("null"), nil
		}
		return json.Marshal(parts)
	})
}
