package replication

import "github.com/rookerydb/rookery/internal/documents/bundle"

// Message kinds, exported for tests that act as the peer.
const (
	HelloKind          = openKind
	RefuseKind         = refuseKind
	BatchKind          = batchKind
	AckKind            = ackKind
	ChunkKind          = chunkKind
	ContentEndKind     = contentEndKind
	ContentMissingKind = contentMissingKind
)

// Ack is the acknowledgement that the receiving side of external replication sends.
type Ack = externalAck

// EncodeBatch encodes items as a batch message that ends at the sender's etag 1.
func EncodeBatch(items ...bundle.Item) []byte {
	b := batch{To: bundle.Position{Own: 1}, Items: len(items)}
	for i := range items {
		b.items = bundle.AppendItem(b.items, &items[i])
	}
	return appendBatch(nil, &b)
}

// DecodeExternalBatch decodes and validates a batch from outside the group.
var DecodeExternalBatch = decodeExternalBatch

// Negotiate validates a peer's hello message, for a session that may send and receive everything.
func Negotiate(text []byte) error {
	_, err := negotiate(&hello{GroupID: "own", Replica: "own"}, &Session{Send: &Flow{}, Receive: &Flow{}}, text)
	return err
}
