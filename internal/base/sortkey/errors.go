package sortkey

import "github.com/rookerydb/rookery/internal/base/fault"

// A CorruptError reports bytes that are not a valid encoding, and so were not written by this
// package.
type CorruptError struct {
	What string // the type of value being decoded
	Msg  string
}

func (e *CorruptError) Error() string { return "sort key, " + e.What + ": " + e.Msg }

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func truncatedError(what string) error {
	return &CorruptError{What: what, Msg: "unexpected end of key"}
}
