package dump

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// SyntaxError reports malformed text outside of any item. Nothing after it can be read.
type SyntaxError struct {
	At   Position
	Msg  string
	Hint string // how to fix the problem; may be empty
}

func (e *SyntaxError) Error() string { return e.At.String() + ": " + withHint(e.Msg, e.Hint) }

func (e *SyntaxError) Kind() fault.Kind { return fault.Invalid }

// TruncatedError reports a file that ends early, because it was not completely written or copied.
// All items before At are valid.
type TruncatedError struct {
	At    Position
	Items int64  // number of complete items
	In    string // the unfinished part, such as "an item of Docs"
}

func (e *TruncatedError) Error() string {
	return fmt.Sprintf("%s: the file is incomplete: it ends in the middle of %s (complete items: %d)", e.At, e.In, e.Items)
}

func (e *TruncatedError) Kind() fault.Kind { return fault.Invalid }

// CompressionError reports corrupt compressed data.
type CompressionError struct {
	Off         int64 // bytes read of the compressed file; the corruption is before this offset
	Compression Compression
	Err         error
}

func (e *CompressionError) Error() string {
	return fmt.Sprintf("%s data before byte %d is damaged: %v", e.Compression, e.Off, e.Err)
}

func (e *CompressionError) Unwrap() error { return e.Err }

func (e *CompressionError) Kind() fault.Kind { return fault.Invalid }

// ItemError reports a problem with one item. The reader can continue after it.
type ItemError struct {
	At Position // position of the problem if it is known, otherwise of the item's start
	// Item is the kind of the bad item, such as Documents.
	Item    Kind
	Ordinal int64 // index of the item in the file, from 0, across all kinds
	Err     error // a *jsondoc.SyntaxError, *TooLargeError, *ShapeError or *RowError
}

func (e *ItemError) Error() string {
	return fmt.Sprintf("%s: item %d (%s): %s", e.At, e.Ordinal, e.Item, e.Reason())
}

// Reason describes the problem without its position.
func (e *ItemError) Reason() string { return errorReason(e.Err) }

func (e *ItemError) Unwrap() error { return e.Err }

// Kind returns the fault.Kind of Err.
func (e *ItemError) Kind() fault.Kind { return fault.Of(e.Err) }

// TooLargeError reports that an item, or some other part of a file, exceeds a limit.
type TooLargeError struct {
	// What names the quantity that is limited, such as "bytes of an item".
	What string
	Max  int64 // in the unit that What names
}

func (e *TooLargeError) Error() string {
	return fmt.Sprintf("too many %s: the limit is %d", e.What, e.Max)
}

func (e *TooLargeError) Kind() fault.Kind { return fault.TooLarge }

// ShapeError reports an item that is valid JSON, but does not have the structure that its kind
// requires.
type ShapeError struct{ Msg string }

func (e *ShapeError) Error() string { return e.Msg }

func (e *ShapeError) Kind() fault.Kind { return fault.Invalid }

// RowError reports a CSV row that cannot be converted.
type RowError struct{ Msg string }

func (e *RowError) Error() string { return e.Msg }

func (e *RowError) Kind() fault.Kind { return fault.Invalid }

// HeaderError reports a column, in a CSV header or in a list of columns, that does not name a valid
// field.
type HeaderError struct {
	Column string // shortened if it is very long
	Msg    string
}

func newHeaderError(column, msg string) *HeaderError {
	return &HeaderError{Column: truncateName(column), Msg: msg}
}

func (e *HeaderError) Error() string { return fmt.Sprintf("column %s: %s", quote(e.Column), e.Msg) }

func (e *HeaderError) Kind() fault.Kind { return fault.Invalid }

// FormatError reports a file whose format is unrecognized or unsupported.
type FormatError struct {
	Msg  string
	Hint string
}

func (e *FormatError) Error() string { return withHint(e.Msg, e.Hint) }

func (e *FormatError) Kind() fault.Kind { return fault.Invalid }

// MarkError reports a Mark that cannot be parsed (Text is set), or that does not belong to this
// file.
type MarkError struct {
	Text string
	Mark Mark
}

func (e *MarkError) Error() string {
	if e.Text != "" || e.Mark == (Mark{}) {
		return fmt.Sprintf("%q is not a valid marker (expected two numbers, such as 1200:345678)", e.Text)
	}
	return fmt.Sprintf("marker %s does not match this file: item %d does not end there (is this a different file?)", e.Mark, e.Mark.Items)
}

func (e *MarkError) Kind() fault.Kind { return fault.Invalid }

// OptionError reports an invalid import or export option.
type OptionError struct {
	Option string
	Msg    string
}

func (e *OptionError) Error() string { return fmt.Sprintf("option %s: %s", e.Option, e.Msg) }

func (e *OptionError) Kind() fault.Kind { return fault.Invalid }

func withHint(msg, hint string) string {
	if hint == "" {
		return msg
	}
	return msg + " (" + hint + ")"
}
