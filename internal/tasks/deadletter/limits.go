package deadletter

const (
	// ErrorBytesMax bounds the error of an entry. A longer one is cut: a stack trace in each of 100,000 entries would outweigh the documents.
	ErrorBytesMax = 2048
	// writesMax bounds the entries that a retry, a discard or a sweep changes in one transaction, so that other writers get their turn.
	writesMax = 512
	// changesLookedAtMax bounds the writes that a Counter looks through to learn that its counts still hold.
	changesLookedAtMax = 4096
)
