package docapi

import (
	"slices"
	"strconv"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// allCounters asks for every counter where a name could stand.
const allCounters = "@all_counters"

// includeCounters returns an object from the id of each found document to its counters with these names, null for those that are missing;
// nothing when no names are given. It is made before the answer is, as its etag has to tell of it: documents do not change with
// the values of their counters.
func includeCounters(tx storage.Tx, store *bundle.Store, found []render.LoadedDocument, names []string) ([]byte, error) {
	if len(names) == 0 {
		return nil, nil
	}
	if slices.Contains(names, allCounters) {
		names = nil
	}
	var text web.Response
	text.Str(`{`)
	seen := map[string]bool{}
	for i := range found {
		id := found[i].Doc.ID
		if !found[i].Found || seen[id] {
			continue
		}
		if len(seen) > 0 {
			text.Str(`,`)
		}
		seen[id] = true
		text.Quote(id)
		text.Str(`:[`)
		list := counterList{Response: &text}
		if err := list.find(tx, store, id, names); err != nil {
			return nil, err
		}
		text.Str(`]`)
	}
	text.Str(`}`)
	return text.Buf, nil
}

// textEtag is what text adds to an etag; nothing for none.
func textEtag(text []byte) string {
	if len(text) == 0 {
		return ""
	}
	return "-" + strconv.FormatUint(xxh3.Hash(text), 16)
}
