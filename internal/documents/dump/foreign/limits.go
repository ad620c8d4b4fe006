package foreign

// Bounds. They shorten messages, and refuse nothing.
const (
	// findingsMax bounds the sentences of a Log: some are made of names in the file.
	findingsMax = 100
	// examplesMax bounds the names in one sentence.
	examplesMax = 5
	// shownBytesMax bounds a name or value in a message.
	shownBytesMax = 64
	// shapeDepthMax is how deep in a document a list of documents is looked for.
	shapeDepthMax = 4
)
