package replication

import (
	"encoding/binary"
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/documents/bundle"
)

// Services between the nodes that have copies of a database.
const (
	ChangesService = "replicate"          // batches of changes
	ContentService = "replicate/contents" // the content of an attachment
)

// Kinds of messages.
const (
	openKind = iota + 1
	acceptKind
	refuseKind
	batchKind
	ackKind
	pieceKind
	endKind
	censusKind
	countedKind
	goneKind // the content of an attachment
	standbyKind
	offerKind
)

// Open is how a source begins.
type Open struct {
	Database string
	GroupID  string // id of the database
	Replica  string // id of the source's copy
	Tag      string
	Nonce    string `json:",omitempty"` // of an encrypted database; see wire
	Settled  string `json:",omitempty"` // change vector of what all copies have, as far as the source knows
	Received int64  `json:",omitempty"` // the highest etag of the destination's replica that the source has
	bid
}

// accept is the answer: where to go on, and what is known there.
type accept struct {
	Replica  string
	Position bundle.Position
	Known    string
	Nonce    string `json:",omitempty"`
	Settled  string `json:",omitempty"` // as of Open
	Census   bool   `json:",omitempty"` // this copy was away for too long: first it has to hear which documents there are
	Feed     bool   `json:",omitempty"` // the source is the mentor: nobody else sends until it has sent all
	Partial  bool   `json:",omitempty"` // this copy has more than Known says, from an earlier mentor
	Busy     bool   `json:",omitempty"` // an earlier session of the source may still store a batch

	readFrom bundle.Position // Position, unless that is from writes which the source has lost
}

// header stands before the items of a batch.
type header struct {
	From, To bundle.Position
	Items    int
	Known    string `json:",omitempty"` // change vector of what the other side has with this batch
	Settled  string `json:",omitempty"` // and of what all copies have
	Complete bool   `json:",omitempty"` // with this batch, the other side has all that the source had when it connected, whoever wrote it
	Mark     string `json:",omitempty"` // the sender's high-water mark; only between groups

	// Transactions is a change vector of cluster-wide transactions. With this batch, the other side
	// has every change that they made in the source.
	Transactions string `json:",omitempty"`

	Destinations []json.RawMessage `json:",omitempty"` // what is new of databases outside the group
}

// batch is a run of changes.
type batch struct {
	header
	items  []byte
	hasOwn bool // some were written on this node

	itemsMax     int  // of a paced batch; 0: it is as large as any
	cutsAnywhere bool // it may end within a transaction
	rowsMax      int  // that are looked at; 0: any number
}

// appendBatch appends a batch as a message: the length of the header as a uvarint, the header as JSON, the items.
func appendBatch(dst []byte, b *batch) []byte {
	head, err := json.Marshal(b.header)
	if err != nil {
		panic("BUG: the header of a batch has no JSON: " + err.Error())
	}
	dst = append(binary.AppendUvarint(dst, uint64(len(head))), head...)
	return append(dst, b.items...)
}

// decodeBatch reads what appendBatch wrote. The items lie in src.
func decodeBatch(src []byte) (h header, items []bundle.Item, err error) {
	n, used := binary.Uvarint(src)
	if used <= 0 || n > uint64(len(src)-used) {
		return h, nil, &bundle.ItemError{Why: "a batch without its header"}
	}
	if err := json.Unmarshal(src[used:used+int(n)], &h); err != nil {
		return h, nil, &bundle.ItemError{Why: "the header of a batch: " + err.Error()}
	}
	src = src[used+int(n):]
	for len(src) > 0 {
		if len(items) == transactionItemsMax {
			return h, nil, &bundle.ItemError{Why: "a batch with too many changes"}
		}
		var item bundle.Item
		if item, src, err = bundle.DecodeItem(src); err != nil {
			return h, nil, err
		}
		items = append(items, item)
	}
	if len(items) != h.Items {
		return h, nil, &bundle.ItemError{Why: "a batch with another number of changes than it says"}
	}
	return h, items, nil
}

// parse reads a vector that came with a message.
func parse(text string) (changevector.Vector, error) {
	v, err := changevector.Parse(text)
	if err != nil {
		return nil, &bundle.ItemError{Why: err.Error()}
	}
	return v, nil
}
