package replication

import "github.com/rookerydb/rookery/internal/documents/bundle"

// The kinds of messages, for tests that play the other side.
const (
	HelloKind  = openKind
	RefuseKind = refuseKind
	BatchKind  = batchKind
	AnswerKind = ackKind
	PieceKind  = pieceKind
	EndKind    = endKind
	GoneKind   = goneKind
)

// Answer is what a receiver says.
type Answer = answer

// BatchOf returns a batch as a message.
func BatchOf(items ...bundle.Item) []byte {
	b := batch{header: header{To: bundle.Position{Own: 1}, Items: len(items)}}
	for i := range items {
		b.items = bundle.AppendItem(b.items, &items[i])
	}
	return appendBatch(nil, &b)
}

// DecodeForeign reads a batch from outside.
var DecodeForeign = decodeForeign

// Agree reads a hello, for a side that allows everything.
func Agree(text []byte) error {
	_, err := agree(&hello{GroupID: "own", Replica: "own"}, &Session{Send: &Flow{}, Receive: &Flow{}}, text)
	return err
}
