package table

import (
	"crypto/sha256"

	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// Limits of rows and keys.
const (
	// FieldsMax is the maximum number of fields in a row.
	FieldsMax = row.FieldsMax
	// KeyBytesMax limits the key of any index, including the row ID appended in a non-unique index.
	// Longer keys do not fit in a tree page.
	KeyBytesMax = 2024
	// IntactPrefixBytes is how much of a long key an index with HashLongKeys stores unchanged.
	IntactPrefixBytes = KeyBytesMax - rowIDBytes - sha256.Size
	// scratchBytesMax limits the row buffer that a table keeps between puts. A larger buffer is
	// released after use.
	scratchBytesMax = 1 << 20
)

// largeRowBytes is the size from which a row that a transaction reads repeatedly is verified only once.
const largeRowBytes = 4 << 10
