package shape

import (
	"fmt"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/cpulabel"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// Kind is the way in which a query is used. The same text has a separate shape for each kind.
type Kind string

// The kinds of shapes. Other and Invalid each have a single shape, whose ID is the kind.
const (
	Query   Kind = "query"
	Stream  Kind = "stream"
	Patch   Kind = "patch"
	Delete  Kind = "delete"
	Other   Kind = "other"   // the sum of the shapes that a full Table has folded
	Invalid Kind = "invalid" // requests that could not be parsed or planned
)

// Shape identifies all queries that differ only in their values. It is immutable.
type Shape struct {
	ID     string // 16 hexadecimal digits, equal on all nodes; it also covers truncated text
	Kind   Kind
	Text   string
	Labels cpulabel.Labels // for the goroutine that runs the query

	hash uint64 // the ID as a number
}

// New returns the shape of a query on the given database. Table.Find is faster.
func New(database string, kind Kind, q *rql.Query) *Shape {
	return newShape(database, kind, q.AppendShape(nil))
}

func newShape(database string, kind Kind, text []byte) *Shape {
	s := &Shape{Kind: kind, Text: truncate(string(text)), hash: hashShape(kind, text)}
	s.ID = fmt.Sprintf("%016x", s.hash)
	s.Labels = cpulabel.Prepare(cpulabel.Query, database, s.Text)
	return s
}

func hashShape(kind Kind, text []byte) uint64 { return xxh3.Hash(text) ^ xxh3.HashString(string(kind)) }

// truncate limits text to TextBytesMax. A truncated result shares no memory with text.
func truncate(text string) string {
	const ellipsis = "…"
	if len(text) <= TextBytesMax {
		return text
	}
	return strings.ToValidUTF8(text[:TextBytesMax-len(ellipsis)], "") + ellipsis
}
