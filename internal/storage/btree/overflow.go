package btree

import (
	"github.com/rookerydb/rookery/internal/storage/page"
)

// readValue returns the value of a leaf entry, reading its overflow run if it has one.
func readValue(r Reader, e entry) ([]byte, error) {
	if !e.overflow {
		return e.value, nil
	}
	ref := decodeRef(e.value)
	run, err := loadOverflowRun(r, ref)
	if err != nil {
		return nil, err
	}
	return run[page.HeaderBytes : page.HeaderBytes+ref.bytes : page.HeaderBytes+ref.bytes], nil
}

// loadOverflowRun returns the overflow run that r refers to, after checking its kind and length.
func loadOverflowRun(pages Reader, r overflowRef) ([]byte, error) {
	run, err := pages.Page(r.no)
	if err != nil {
		return nil, err
	}
	if len(run) < page.SizeBytes || page.Number(run) != r.no || page.KindOf(run) != page.Overflow {
		return nil, headerError(run, r.no, page.Overflow)
	}
	if page.OverflowBytes(run) != r.bytes || r.bytes > ValueBytesMax || len(run) < page.HeaderBytes+r.bytes {
		return nil, newCorruptError(r.no, "the length of an overflow run does not match its entry")
	}
	return run, nil
}

// allocOverflowRun writes value to a new overflow run.
func (t *Tree) allocOverflowRun(value []byte) (overflowRef, error) {
	pages := page.RunLenForValue(len(value))
	no, run, err := t.pages.Alloc(pages)
	if err != nil {
		return overflowRef{}, err
	}
	page.Init(run, no, page.Overflow)
	page.SetOverflowBytes(run, len(value))
	copy(page.Payload(run), value)
	t.state.OverflowPages += uint64(pages)
	return overflowRef{no: no, bytes: len(value)}, nil
}

// rewriteOverflowRun overwrites the overflow run r, which must have exactly as many pages as value
// needs. Compared with a new run, fewer bytes change and no pages are allocated or freed.
func (t *Tree) rewriteOverflowRun(r overflowRef, value []byte) (overflowRef, error) {
	if _, err := loadOverflowRun(t.pages, r); err != nil {
		return overflowRef{}, err
	}
	run, err := t.pages.Copy(r.no)
	if err != nil {
		return overflowRef{}, err
	}
	page.SetOverflowBytes(run, len(value))
	copy(page.Payload(run), value)
	return overflowRef{no: r.no, bytes: len(value)}, nil
}

// freeOverflowRun frees the overflow run of e, if it has one.
func (t *Tree) freeOverflowRun(e entry) error {
	if !e.overflow {
		return nil
	}
	r := decodeRef(e.value)
	if _, err := loadOverflowRun(t.pages, r); err != nil { // never free pages through a corrupt reference
		return err
	}
	t.state.OverflowPages -= uint64(page.RunLenForValue(r.bytes))
	return t.pages.Free(r.no)
}
