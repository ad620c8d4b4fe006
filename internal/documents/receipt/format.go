package receipt

import (
	"encoding/binary"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/table"
)

const (
	// rowKind marks the rows of this table, so that package salvage can recognize them in raw
	// pages.
	rowKind   = 12
	etagIndex = "etag"
)

// The fields of a row: the writer's name, the etag, the time at which the receipt was stored (Unix
// seconds), Receipt.Position, and the result of AppendOutcome.
const (
	fieldWriter = iota
	fieldEtag
	fieldStoredAt
	FieldPosition
	fieldOutcome

	fieldCount
)

func newTable() *table.Table {
	return table.New(table.Schema{
		Name: "receipts", Kind: rowKind, Fields: fieldCount,
		Primary: table.Index{Name: "writer", Fields: []int{fieldWriter}},
		Indexes: []table.Index{{Name: etagIndex, Fields: []int{fieldEtag}, Uint64: true}},
	})
}

// ID identifies one write. The writer is the client that sends it. A writer sends one write at a
// time, each with a higher number than the last.
type ID struct {
	Writer string
	Number uint64
}

func (id ID) String() string { return fmt.Sprintf("%s/%d", id.Writer, id.Number) }

// Receipt records that a write was applied.
type Receipt struct {
	ID
	// Position is a change vector with one entry, for the replica that ran the write. Any replica
	// that has all of that replica's changes up to the entry's etag also has the write.
	Position string
	Response []byte // nil if it was too large to keep
}

// AppendOutcome appends the write's number and response, in the form that is stored and replicated.
// It omits a response larger than ResponseBytesMax.
func (r *Receipt) AppendOutcome(dst []byte) []byte {
	dst = binary.BigEndian.AppendUint64(dst, r.Number)
	if len(r.Response) > ResponseBytesMax {
		return dst
	}
	return append(dst, r.Response...)
}

// Decode builds a receipt from its stored parts, and reports whether they are valid. position must
// be a change vector with exactly one entry, and outcome the result of AppendOutcome. The response
// points into outcome.
func Decode(writer, position string, outcome []byte) (r Receipt, ok bool) {
	if writer == "" || len(writer) > WriterBytesMax || len(outcome) < 8 {
		return r, false
	}
	if v, err := changevector.Parse(position); err != nil || len(v) != 1 {
		return r, false
	}
	r = Receipt{ID: ID{writer, binary.BigEndian.Uint64(outcome)}, Position: position}
	if len(outcome) > 8 {
		r.Response = outcome[8:]
	}
	return r, true
}

// DecodeRow decodes a receipt row. The response points into the row.
func DecodeRow(row *table.Row) (Receipt, error) {
	writer := string(row.Field(fieldWriter))
	r, ok := Decode(writer, string(row.Field(FieldPosition)), row.Field(fieldOutcome))
	if !ok || len(row.Field(fieldStoredAt)) != 8 {
		return Receipt{}, fault.Errorf(fault.Corrupt, "the receipt of writer %q is damaged", writer)
	}
	return r, nil
}
