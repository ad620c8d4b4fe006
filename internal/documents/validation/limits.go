package validation

const (
	// SchemaBytesMax limits one schema, because every node keeps it in the database record.
	SchemaBytesMax = 256 << 10
	// subschemasMax limits the objects and booleans of a new schema, because the library takes quadratic
	// time in their number. compileBytesMax limits the estimated memory for compiling it.
	subschemasMax   = 20_000
	compileBytesMax = 192 << 20
	// The compiled schemas of a database may take 1/configurationShare of what one request may hold.
	configurationShare = 2

	// One check may take stepsBase steps, and stepsPerByte more for each byte of the document. A step,
	// such as applying a subschema to a value, takes 10 to 50 ns. Usual schemas need less than one per byte.
	stepsBase    = 100_000_000
	stepsPerByte = 100
	// checkBytesBase and checkBytesPerByte limit its memory likewise, also where there is no account.
	checkBytesBase    = 64 << 20
	checkBytesPerByte = 3
	// depthMax limits the subschemas that are being applied at once, and thus the stack.
	depthMax = 20_000
	// pollSteps is the interval at which work looks at its context.
	pollSteps = 16 << 10
	// memoStepsMin is the cost from which a result is worth remembering.
	memoStepsMin = 128

	// violationsMax, textRunesMax and pathRunesMax keep an error readable and small.
	violationsMax = 20
	textRunesMax  = 200
	pathRunesMax  = 1000

	// warningsMax keeps the warnings about one schema readable.
	warningsMax = 50
)

// Estimates of cost.
const (
	nodeBytes      = 1280 // a compiled subschema
	memoEntryBytes = 160
	stackBytes     = 2 << 10 // one level of subschemas

	scannedBytesPerStep = 32
	rationalSteps       = 50 // a division of decimal numbers
	reportSteps         = 500
)
