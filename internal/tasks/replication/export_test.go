package replication

import "github.com/rookerydb/rookery/internal/documents/bundle"

// Message kinds, for tests that act as the other side.
const (
	HelloKind  = openKind
	RefuseKind = refuseKind
	BatchKind  = batchKind
	AckKind    = ackKind
	ChunkKind  = chunkKind
	EndKind    = endKind
	GoneKind   = goneKind
)

// Ack is the message that an importer sends.
type Ack = externalAck

// BatchOf encodes items as a batch message.
func BatchOf(items ...bundle.Item) []byte {
	b := batch{batchHeader: batchHeader{To: bundle.Position{Own: 1}, Items: len(items)}}
	for i := range items {
		b.items = bundle.AppendItem(b.items, &items[i])
	}
	return appendBatch(nil, &b)
}

// DecodeExternalBatch decodes and validates a batch from outside the group.
var DecodeExternalBatch = decodeExternalBatch

// Negotiate checks a hello on behalf of a side that allows everything.
func Negotiate(text []byte) error {
	_, err := negotiate(&hello{GroupID: "own", Replica: "own"}, &Session{Send: &Flow{}, Receive: &Flow{}}, text)
	return err
}
