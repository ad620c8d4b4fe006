package bulkinsert

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// SyntaxError reports where the stream is malformed.
type SyntaxError struct {
	Number int   // 1-based position of the expected or malformed command
	Offset int64 // offset of the offending byte in the stream
	Msg    string

	tooLarge bool
}

// Kind returns fault.TooLarge if a command exceeded the size limit, and fault.Invalid otherwise.
func (e *SyntaxError) Kind() fault.Kind {
	if e.tooLarge {
		return fault.TooLarge
	}
	return fault.Invalid
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("command %d of the stream, byte %d: %s", e.Number, e.Offset, e.Msg)
}
