package btree

import "github.com/rookerydb/rookery/internal/storage/page"

// A View reads a tree as of one snapshot. It is small and may be copied. It is safe for concurrent
// use if its Reader is.
type View struct {
	pages Reader
	state State
}

// NewView returns a view of the tree with the given state, which reads from pages.
func NewView(pages Reader, state State) View { return View{pages: pages, state: state} }

// State returns the state that the view was created with.
func (v View) State() State { return v.state }

// Entries returns the number of entries recorded in the state.
func (v View) Entries() uint64 { return v.state.Entries }

// Get returns the value of key, or ok == false if key does not exist. It does not allocate.
//
// The value points into a page. It is valid until the snapshot is closed or, in a write
// transaction, until the next change to the tree. An empty value is returned as an empty slice. Get
// returns a *CorruptError if a page on the path is malformed.
func (v View) Get(key []byte) (value []byte, ok bool, err error) {
	no := v.state.Root
	if no == 0 {
		return nil, false, nil
	}
	for height := int(v.state.Depth) - 1; height > 0; height-- {
		n, err := load(v.pages, no, page.Branch)
		if err != nil {
			return nil, false, err
		}
		i, ok := n.findChild(key)
		if !ok {
			return nil, false, newCorruptError(no, entryReason)
		}
		child, ok := n.child(i)
		if !ok {
			return nil, false, newCorruptError(no, entryReason)
		}
		no = child
	}
	n, err := load(v.pages, no, page.Leaf)
	if err != nil {
		return nil, false, err
	}
	i, found, ok := n.search(0, key)
	if !found || !ok {
		return nil, false, checkEntry(ok, no)
	}
	e, ok := n.entry(i)
	if !ok {
		return nil, false, newCorruptError(no, entryReason)
	}
	value, err = readValue(v.pages, e)
	return value, err == nil, err
}

// entryReason is the CorruptError.Reason for an entry that is out of its page's bounds.
const entryReason = "an entry is out of the page's bounds"

// checkEntry returns nil if ok is true, and otherwise a *CorruptError for a malformed entry in page
// no.
func checkEntry(ok bool, no page.No) error {
	if ok {
		return nil
	}
	return newCorruptError(no, entryReason)
}
