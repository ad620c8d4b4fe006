package replication

import (
	"encoding/binary"
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/trace"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// Names of the transport services between nodes that host a database.
const (
	ChangesService = "replicate"          // batches of changes
	ContentService = "replicate/contents" // attachment contents
)

// Message kinds. See docs/internals/format/cluster-connections.md. External replication uses some
// of the same kinds, with openKind for its hello; see
// docs/internals/format/external-replication.md.
const (
	openKind = iota + 1
	acceptKind
	refuseKind
	batchKind
	ackKind
	chunkKind
	contentEndKind
	censusKind
	censusReplyKind
	contentMissingKind // the requested attachment content no longer exists
	standbyKind
	offerKind
)

// OpenRequest is the first message that a source sends in a session.
type OpenRequest struct {
	Database string
	GroupID  string // ID of the database, which all its replicas share
	Replica  string // ID of the source's replica
	Tag      string
	Nonce    string `json:",omitempty"` // set for an encrypted database; see sealedConn
	Settled  string `json:",omitempty"` // the source's settled vector
	Received int64  `json:",omitempty"` // the highest etag of the receiver's replica that the source has
	turnRequest
}

// openResponse accepts an OpenRequest. It carries the position from which to resume, and the
// receiver's known vector.
type openResponse struct {
	Replica  string
	Position bundle.Position
	Known    string
	Nonce    string `json:",omitempty"`
	Settled  string `json:",omitempty"` // the receiver's settled vector
	Census   bool   `json:",omitempty"` // the receiver was offline for too long, and needs a census first
	// Feed means that the source is the mentor: no other source sends until it has sent everything.
	Feed bool `json:",omitempty"`
	// the receiver may have documents that Known does not cover, from an earlier mentor, so offers
	// are worthwhile
	Partial bool `json:",omitempty"`
	// an earlier session of the source is still open and may store a batch, so Position may not be
	// final
	Busy bool `json:",omitempty"`
	// AwaitsRefill means that the receiver has lost its files, and serves clients after a complete batch.
	AwaitsRefill bool `json:",omitempty"`
	// Traces means that the receiver records traces, and wants batchHeader.Traces.
	Traces bool `json:",omitempty"`

	// readFrom is not sent; the source sets it to the position at which it resumes reading. That is
	// Position, unless Position refers to writes that the source has lost (see epochGuard.verify).
	readFrom bundle.Position
}

// batchHeader precedes the items of a batch. From and To are the positions in the source's feed at
// which the batch starts and ends, and Items is the number of its items. Known, Settled and
// Transactions are empty if the batch has no new value for them.
type batchHeader struct {
	From, To bundle.Position
	Items    int
	// Known is the change vector of the writes that the receiver has once it has stored this batch.
	Known   string `json:",omitempty"`
	Settled string `json:",omitempty"` // change vector of the writes that all replicas have
	// Complete means that with this batch, the receiver has everything that the source had when it
	// connected.
	Complete bool `json:",omitempty"`
	// Refill is the state of the source before it read the batch.
	Refill RefillState `json:",omitempty"`
	// the sender's high-water mark (see external_rollback.go); only between groups
	Mark string `json:",omitempty"`
	// Furthest is the highest position in the receiver's own feed that the sender has stored, from
	// tasks in the opposite direction. It is sent only between groups.
	Furthest int64 `json:",omitempty"`

	// Transactions is a change vector of cluster-wide transactions. Once it has stored this batch,
	// the receiver has every change that those transactions made in the source's replica; see
	// cluster_tx.go.
	Transactions string `json:",omitempty"`

	Destinations []json.RawMessage `json:",omitempty"` // changed records of databases outside the group

	Traces []itemTrace `json:",omitempty"` // the items of sampled commits, if the receiver has asked for them
}

// RefillState says whether a replica can refill another one that has lost its files.
type RefillState string

// The refill states.
const (
	Intact       RefillState = ""
	AwaitsRefill RefillState = "Pending"    // the replica lacks data, because files were lost
	NotPromoted  RefillState = "Promotable" // the replica is new, and may not have the data yet
)

// batch is a sequence of encoded changes.
type batch struct {
	batchHeader
	items          []byte
	spans          trace.Batch
	hasLocalWrites bool // some changes were written on this node

	itemsMax           int  // number of items in a batch of a paced mentor; 0 means batchItemsMax
	splitsTransactions bool // the batch may end within a transaction
	rowsMax            int  // limit on the rows scanned; 0 means no limit
}

// appendBatch appends the encoding of b to dst: the header's length as a uvarint, the header as
// JSON, and the items.
func appendBatch(dst []byte, b *batch) []byte {
	head, err := json.Marshal(b.batchHeader)
	if err != nil {
		panic("BUG: cannot marshal batch header: " + err.Error())
	}
	dst = append(binary.AppendUvarint(dst, uint64(len(head))), head...)
	return append(dst, b.items...)
}

// decodeBatch decodes the output of appendBatch. The items alias src.
func decodeBatch(src []byte) (h batchHeader, items []bundle.Item, err error) {
	n, used := binary.Uvarint(src)
	if used <= 0 || n > uint64(len(src)-used) {
		return h, nil, bundle.InvalidItem("a batch has no header")
	}
	if err := json.Unmarshal(src[used:used+int(n)], &h); err != nil {
		return h, nil, bundle.InvalidItem("the header of a batch: %v", err)
	}
	src = src[used+int(n):]
	for len(src) > 0 {
		if len(items) == transactionItemsMax {
			return h, nil, bundle.InvalidItem("a batch has too many changes")
		}
		var item bundle.Item
		if item, src, err = bundle.DecodeItem(src); err != nil {
			return h, nil, err
		}
		items = append(items, item)
	}
	if len(items) != h.Items {
		return h, nil, bundle.InvalidItem("the number of changes in a batch does not match its header")
	}
	return h, items, nil
}

// parseVector parses a change vector from a message.
func parseVector(text string) (changevector.Vector, error) {
	v, err := changevector.Parse(text)
	if err != nil {
		return nil, bundle.InvalidItem("%v", err)
	}
	return v, nil
}
