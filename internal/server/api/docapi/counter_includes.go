package docapi

import (
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// allCounters is the pseudo counter name that selects all counters of a document.
const allCounters = "@all_counters"

// includeCounters returns a JSON object that maps the ID of each loaded document that exists to its
// counters with these names, with null for a missing counter. It returns nil if names is empty.
//
// The object is built before the response, because the response's ETag must cover it: a document's
// change vector does not change with the values of its counters.
func includeCounters(r *web.Request, tx storage.Tx, loaded []render.LoadedDocument, names []string) ([]byte, error) {
	if len(names) == 0 {
		return nil, nil
	}
	if slices.Contains(names, allCounters) {
		names = nil
	}
	var text web.Response
	text.Str(`{`)
	seen := map[string]bool{}
	for i := range loaded {
		id := loaded[i].Doc.ID
		if !loaded[i].Found || seen[id] {
			continue
		}
		if len(seen) > 0 {
			text.Str(`,`)
		}
		seen[id] = true
		text.Quote(id)
		text.Str(`:[`)
		capacity := cap(text.Buf)
		list := counterList{Response: &text}
		if err := list.appendStored(tx, r.DB.Store(), id, names); err != nil {
			return nil, err
		}
		if err := r.Reserve(3 * int64(cap(text.Buf)-capacity)); err != nil { // Its next growth copies the buffer.
			return nil, err
		}
		text.Str(`]`)
	}
	text.Str(`}`)
	return text.Buf, nil
}

// etagSuffix returns a hash of text to append to an ETag, or "" if text is empty.
func etagSuffix(text []byte) string {
	if len(text) == 0 {
		return ""
	}
	return "-" + strconv.FormatUint(xxh3.Hash(text), 16)
}
