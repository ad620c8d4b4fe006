package changevector

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// A SyntaxError reports where and why a string is not a valid change vector. Its kind is
// fault.Invalid, or fault.TooLarge if there are more than EntriesMax entries.
type SyntaxError struct {
	Text string
	Off  int // byte offset in Text
	Msg  string

	kind fault.Kind
}

func (e *SyntaxError) Error() string {
	const excerptBytesMax = 128 // the text is untrusted and may be huge
	text := e.Text
	if len(text) > excerptBytesMax {
		return fmt.Sprintf("change vector %q..., byte %d: %s", text[:excerptBytesMax], e.Off, e.Msg)
	}
	return fmt.Sprintf("change vector %q, byte %d: %s", text, e.Off, e.Msg)
}

func (e *SyntaxError) Kind() fault.Kind { return e.kind }
