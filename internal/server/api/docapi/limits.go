package docapi

import "time"

// Limits of requests and responses.
const (
	// leaseSecondsDefault is how long a snapshot is kept unless its client says otherwise: some loads and a save, with people's patience
	// for all of it. What a client that died leaves is held for so long.
	leaseSecondsDefault = 10
	// attachmentsCountMax bounds the attachments in one answer: their details are gathered before the first goes out.
	attachmentsCountMax = 4096
	// replicasWaitDefault is how long a batch waits for other nodes when its client does not say.
	replicasWaitDefault = 15 * time.Second
	// insertBytesMax and insertCountMax bound the documents of a bulk insert that are stored together, of which there are three batches in memory: more
	// of them would make larger journal records, and not be quicker.
	insertBytesMax = 2 << 20
	insertCountMax = 4096
	// insertWaitMax is about how long what came of a bulk insert waits to be stored when nothing more comes.
	insertWaitMax = 100 * time.Millisecond
	// commandBytesMax bounds a command on the WebSocket of changes: two names of 512 bytes, each of them escaped.
	commandBytesMax = 8 << 10
	// changesBytes is about how long a message with changes gets: what waits besides comes in the next one.
	changesBytes = 64 << 10
	// previewColumnsMax bounds the columns of a table of documents, and previewBytesMax each value in it: a cell shows less.
	previewColumnsMax = 128
	previewBytesMax   = 256
	// sampledDocuments is how many documents are looked at for the names of their fields, for completion.
	sampledDocuments = 64
)

// Going back in time.
const (
	// revertedMax bounds the documents that one request reverts, or whose revisions it deletes.
	revertedMax = 1024
	// revertWindow is how long before its point in time a revert searches when nobody says.
	revertWindow = 96 * time.Hour
	// windowSecondsMax bounds what may be said: a hundred years.
	windowSecondsMax = 100 * 366 * 24 * 60 * 60
)
