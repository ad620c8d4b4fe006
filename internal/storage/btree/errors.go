package btree

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// KeySizeError reports a key that is empty or longer than KeyBytesMax.
type KeySizeError struct{ Bytes int }

// Kind returns fault.TooLarge for a key that is too long, and fault.Invalid for an empty one.
func (e *KeySizeError) Kind() fault.Kind {
	if e.Bytes == 0 {
		return fault.Invalid
	}
	return fault.TooLarge
}

func (e *KeySizeError) Error() string {
	return fmt.Sprintf("key of %d bytes: must have 1 to %d", e.Bytes, KeyBytesMax)
}

// ValueSizeError reports a value that is too long for an overflow run, or whose length differs from
// a FixedTree's value size.
type ValueSizeError struct {
	Bytes int // the value's length
	Want  int // the maximum length for a Tree, or the required length for a FixedTree
}

// Kind returns fault.TooLarge for a value that is too long, and fault.Invalid for one that is too
// short.
func (e *ValueSizeError) Kind() fault.Kind {
	if e.Bytes > e.Want {
		return fault.TooLarge
	}
	return fault.Invalid
}

func (e *ValueSizeError) Error() string {
	return fmt.Sprintf("value of %d bytes: the tree requires %d", e.Bytes, e.Want)
}

// DepthError reports that a tree has reached its maximum depth and accepts no more keys.
type DepthError struct{ Depth int }

func (e *DepthError) Kind() fault.Kind { return fault.TooLarge }

func (e *DepthError) Error() string {
	return fmt.Sprintf("tree has %d levels and cannot grow", e.Depth)
}

// CorruptError reports a malformed tree page, or a State that does not match the tree's pages.
type CorruptError struct {
	Page   page.No // zero if the error is not about one page
	Reason string
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	if e.Page == 0 {
		return "tree: " + e.Reason
	}
	return fmt.Sprintf("tree page %d: %s", e.Page, e.Reason)
}

func newCorruptError(no page.No, reason string) error { return &CorruptError{Page: no, Reason: reason} }
