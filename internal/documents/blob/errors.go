package blob

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CorruptError reports stored data that this package cannot have written.
type CorruptError struct {
	Where  string // the table or tree
	Hash   string // the hash of the blob, if known
	Reason string
}

func (e *CorruptError) Kind() fault.Kind { return fault.Corrupt }

func (e *CorruptError) Error() string {
	if e.Hash == "" {
		return fmt.Sprintf("%s: %s", e.Where, e.Reason)
	}
	return fmt.Sprintf("%s, blob %s: %s", e.Where, e.Hash, e.Reason)
}

// UploadError reports an operation on a stream that is not an active upload: it was finished,
// abandoned or removed by Clean. Nothing was written.
type UploadError struct{ Number Number }

func (e *UploadError) Kind() fault.Kind { return fault.Invalid }

func (e *UploadError) Error() string {
	return fmt.Sprintf("upload %d does not exist or has ended", e.Number)
}

// MissingError reports that no blob has the given hash.
type MissingError struct{ Hash Hash }

func (e *MissingError) Kind() fault.Kind { return fault.NotFound }

func (e *MissingError) Error() string { return fmt.Sprintf("there is no content with hash %s", e.Hash) }
