package row

// Limits of rows.
const (
	// FieldsMax is the maximum number of fields in a row. Row stores their end offsets in an array,
	// so that parsing does not allocate.
	FieldsMax = 12
	// BytesMax limits a row to about the largest value that the data file can hold
	// (page.OverflowBytesMax). It also ensures that field offsets fit in 32 bits.
	BytesMax = 508 << 20
)
