package schemaaudit

// The limits of an audit.
const (
	// ErrorsDefault and ErrorsMax limit the documents that a result describes, because it is kept in
	// memory. errorBytesMax limits the total size of the descriptions.
	ErrorsDefault = 1024
	ErrorsMax     = 100_000
	errorBytesMax = 32 << 20
	// documentBytesMax limits the violations that a result repeats as data.
	documentBytesMax = 2 << 20

	// snapshotBytesMax limits the documents that are read from one snapshot, so that the audit does
	// not delay flushes.
	snapshotBytesMax = 1 << 20
)
