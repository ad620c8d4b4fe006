package bulkinsert

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// SyntaxError says where the stream stops to be one of commands.
type SyntaxError struct {
	No  int   // of the command that was expected or is broken, from 1
	Off int64 // of the byte that is wrong, from the beginning of the stream
	Msg string

	tooLarge bool
}

// Kind is Invalid, or TooLarge where a bound on bytes was passed.
func (e *SyntaxError) Kind() fault.Kind {
	if e.tooLarge {
		return fault.TooLarge
	}
	return fault.Invalid
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("command %d of the stream, byte %d: %s", e.No, e.Off, e.Msg)
}
