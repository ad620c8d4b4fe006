package foreign

// These limits affect only the messages for users. They never cause input to be rejected.
const (
	// findingsMax limits the messages of a Log, some of which contain names from the file.
	findingsMax = 100
	// examplesMax limits the names in one message.
	examplesMax = 5
	// shownBytesMax limits the length of a name or value in a message.
	shownBytesMax = 64
	// shapeDepthMax limits how deep DetectShape searches a document for a list of documents.
	shapeDepthMax = 4
)
