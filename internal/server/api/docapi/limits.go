package docapi

import "time"

// Limits of requests and responses.
const (
	// commandBytes is the memory of one command of a batch, with its result, its change event and its
	// share of pages. Lists inside a command take commandTextFactor times their text.
	commandBytes      = 1024
	commandTextFactor = 3
	// The least that a command and a delete take. Only these amounts can get a batch refused. A delete
	// takes about twice as much, but has no document to use its share of the body's reservation.
	commandBytesMin = 656
	deleteBytesMin  = 64
	// clusterWideCopies counts the copies of a cluster-wide transaction that exist at once, apart from
	// the parsed body: its documents, its command, and those that the log stores and decodes.
	clusterWideCopies = 5
	// followerCopiesMax limits the further copies in messages to followers.
	followerCopiesMax = 3
	// The least and the usual memory of the result of an operation on a counter.
	counterResultBytesMin = 144
	counterResultBytes    = 768
	// counterReadBytesMin replaces counterResultBytesMin for a read, whose result shares its strings.
	counterReadBytesMin = 112
	// counterPartsBytesMin is the least additional memory of a result with the value of each replica.
	counterPartsBytesMin = 64
	// missingCounterBytes is the memory of the result of a read or a delete that finds no counter.
	missingCounterBytes = 80
	// distinctCounterBytesMin is the least additional memory of each different counter: its change event
	// and its entry in the document's list of names.
	distinctCounterBytesMin = 160
	// heldResultBytes is the memory of one result in a response that cannot be sent yet.
	heldResultBytes = 192
	// keptDocumentsMax is the number of IDs or commands above which a load or batch streams its results.
	keptDocumentsMax = 10_000
	// mapEntryBytes is the memory of an entry in a set of strings, without its text.
	mapEntryBytes = 64
	// leaseSecondsDefault is the default lifetime of a snapshot. It is enough for a few loads and a
	// save, in about the time that a user is willing to wait. The snapshot of a crashed client is
	// held for this long.
	leaseSecondsDefault = 10
	// attachmentsCountMax is the maximum number of attachments that one request reads or deletes. The
	// metadata of all of them is collected in memory before the first attachment is sent.
	attachmentsCountMax = 4096
	// replicasWaitDefault is how long a batch waits for replication if the client sets no timeout.
	replicasWaitDefault = 15 * time.Second
	// insertBatchBytesMax and insertBatchCommandsMax limit the size of one batch of a bulk insert,
	// which keeps up to four batches in memory. Larger batches would produce larger journal records
	// without being faster.
	insertBatchBytesMax    = 2 << 20
	insertBatchCommandsMax = 4096
	// insertBatchUniqueKeysMax limits the keys that a batch adds to unique indexes. Each may change a
	// page of its own, and on a small machine a transaction can hold only 2,048 pages.
	insertBatchUniqueKeysMax = 768
	// insertWaitMax is roughly how long the received commands of a bulk insert wait to be stored
	// while the client sends nothing more.
	insertWaitMax = 100 * time.Millisecond
	// changesCommandBytesMax is the maximum size of a command on the changes WebSocket. It allows
	// for two fully escaped names of 512 bytes.
	changesCommandBytesMax = 8 << 10
	// changesMessageBytes is the approximate maximum size of a message on the changes WebSocket.
	// Further changes go into the next message.
	changesMessageBytes = 64 << 10
	// changesSmallMessageBytes replaces it on a node that allows many WebSockets, each of which keeps a
	// buffer, while none of the shared buffers is free.
	changesSmallMessageBytes = 2 << 10
	// changesSharedBuffers is the number of watchers on such a node that can send large messages at once.
	changesSharedBuffers = 64
	// previewColumnsMax is the maximum number of columns in the Studio's table of documents (see
	// getPreview). previewBytesMax is the maximum size of each value in it, which is more than a
	// table cell can show.
	previewColumnsMax = 128
	previewBytesMax   = 256
	// completionSampleSize is the number of documents that are sampled to autocomplete field names.
	completionSampleSize = 64
)

// Limits and defaults for reverting documents and deleting revisions.
const (
	// revertDocumentsMax is the maximum number of documents that one request can revert, or whose
	// revisions it can delete.
	revertDocumentsMax = 1024
	// revertWindowDefault is the default for history.RevertOptions.Window: how far before the
	// target time a revert keeps scanning revisions.
	revertWindowDefault = 96 * time.Hour
	// revertWindowSecondsMax caps the window that a request can set, at 100 years.
	revertWindowSecondsMax = 100 * 366 * 24 * 60 * 60
)
