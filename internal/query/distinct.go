package query

import (
	"bytes"

	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
)

// seen remembers the rows that select distinct has let pass. The zero value has none.
type seen struct {
	hashes map[xxh3.Uint128]bool
	parser jsondoc.Parser
	text   []byte // of a row, as JSON
	row    []byte // the same as a jsondoc.Doc
	key    []byte // the same bytes for rows that are the same
}

// isNew tells whether no row before had the same columns. Values that make one group are the same, however they are written: 7 and 7.0.
func (r *Result) isNew(row *Row) (bool, error) {
	p := &r.projector
	if err := p.moveTo(r, row); err != nil {
		return false, err
	}
	s := &p.seen
	text, err := p.appendMembers(append(s.text[:0], '{'), r.plan.selection)
	if err != nil {
		return false, err
	}
	s.text = append(bytes.TrimSuffix(text, []byte(",")), '}')
	return s.add()
}

// add notes the row in text, and tells whether it was not there.
func (s *seen) add() (bool, error) {
	var err error
	if s.row, err = s.parser.Append(s.row[:0], s.text); err != nil {
		return false, err
	}
	s.key = s.key[:0]
	columns := jsondoc.Doc(s.row).Root()
	for i := range columns.Len() {
		name, value := columns.Entry(i)
		s.key = reduce.AppendKey(reduce.AppendKey(s.key, name), value)
	}
	hash := xxh3.Hash128(s.key)
	if s.hashes[hash] {
		return false, nil
	}
	if len(s.hashes) == distinctMax {
		return false, fault.Errorf(fault.TooLarge,
			"select distinct matches more than %d distinct rows: narrow the query, or remove distinct", distinctMax)
	}
	if s.hashes == nil {
		s.hashes = map[xxh3.Uint128]bool{}
	}
	s.hashes[hash] = true
	return true, nil
}
