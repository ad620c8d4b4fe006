package deadletter

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/storage"
)

// Page returns the entries [start, start+size) among those in a state, and the total number in that
// state. The most recently written entry comes first.
func (l List) Page(tx storage.Tx, state State, start, size int) (page []Entry, total int, err error) {
	type entryRef struct {
		modifiedAt, etag int64
		id               string
	}
	var refs []entryRef
	for d, err := range l.documents(tx) {
		if err != nil {
			return nil, 0, err
		}
		if entryState := peekState(&d); entryState != AnyState && (state == AnyState || entryState == state) {
			refs = append(refs, entryRef{d.LastModified.UnixNano(), d.Etag, d.ID})
		}
	}
	slices.SortFunc(refs, func(a, b entryRef) int {
		return cmp.Or(cmp.Compare(b.modifiedAt, a.modifiedAt), cmp.Compare(b.etag, a.etag))
	})
	rest := refs[min(start, len(refs)):]
	for _, ref := range rest[:min(size, len(rest))] {
		d, _, err := l.DB.Store().Get(tx, ref.id)
		if err != nil {
			return nil, 0, err
		}
		if e, ok := decode(l.Task, &d); ok {
			page = append(page, e)
		}
	}
	return page, len(refs), nil
}
