package query

import (
	"github.com/zeebo/xxh3"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
)

// distinctSet holds a hash of each row that select distinct has accepted. Its zero value is empty.
type distinctSet struct {
	hashes map[xxh3.Uint128]bool
	parser jsondoc.Parser
	text   []byte // the current row as JSON
	row    []byte // the current row as a jsondoc.Doc
	key    []byte // canonical encoding of the current row: equal rows have equal keys
}

// acceptIfDistinct reports whether no earlier row had the same column values, and if so adds the
// row to the set. Values are compared like the keys of a group by clause, so 7 equals 7.0.
func (r *Result) acceptIfDistinct(row *Row) (bool, error) {
	p := &r.projector
	if err := p.moveTo(r, row); err != nil {
		return false, err
	}
	if p.distinct == nil {
		p.distinct = &distinctSet{}
	}
	s := p.distinct
	var err error
	if s.text, _, err = (projectedRow{r.plan.selection}).append(s.text[:0], p); err != nil {
		return false, err
	}
	isNew, err := s.add()
	if isNew {
		err = r.reserve(mapEntryBytes)
	}
	return isNew, err
}

// add adds the row in s.text to the set and reports whether it is new.
func (s *distinctSet) add() (bool, error) {
	var err error
	if s.row, err = s.parser.Append(s.row[:0], s.text); err != nil {
		return false, err
	}
	s.key = s.key[:0]
	columns := jsondoc.Doc(s.row).Root()
	for i := range columns.Len() {
		name, value := columns.Entry(i)
		s.key = reduce.AppendCanonicalKey(reduce.AppendKey(s.key, name), value)
	}
	hash := xxh3.Hash128(s.key)
	if s.hashes[hash] {
		return false, nil
	}
	if s.hashes == nil {
		s.hashes = map[xxh3.Uint128]bool{}
	}
	s.hashes[hash] = true
	return true, nil
}
