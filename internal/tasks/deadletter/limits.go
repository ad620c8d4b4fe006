package deadletter

const (
	// ErrorBytesMax limits the error of an entry; a longer one is truncated. A stack trace in each
	// of 100,000 entries would outweigh the documents.
	ErrorBytesMax = 2048
	// writesMax limits the entries that a retry, discard or sweep changes in one transaction, so
	// that other writers are not starved.
	writesMax = 512
	// changesScannedMax limits the writes that Counter.Count and List.Await scan to find out
	// whether a list has changed. If there are more, they assume that it has.
	changesScannedMax = 4096
)
