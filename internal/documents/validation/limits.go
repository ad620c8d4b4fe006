package validation

const (
	// SchemaBytesMax limits one schema, because every node keeps it in the database record.
	SchemaBytesMax = 256 << 10

	// violationsMax and textRunesMax keep an error readable.
	violationsMax = 20
	textRunesMax  = 200

	// warningsMax keeps the warnings about one schema readable.
	warningsMax = 50
)
