package salvage

import (
	"bytes"
	"strconv"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/page"
	"github.com/rookerydb/rookery/internal/storage/section"
	"github.com/rookerydb/rookery/internal/storage/table/row"
)

// scanDataPage handles the rows in the slots of a data page, and then the remains of deleted rows
// in its free space.
func (s *scan) rows(no page.No, data []byte, use use) error {
	p, err := section.ReadDataPage(data, no)
	if err != nil {
		s.report.Rows.Malformed++
		return nil // malformed despite a valid checksum, and only counted
	}
	for slot := range p.Slots() {
		cell, run, ok := p.Cell(slot)
		switch {
		case !ok:
		case run != 0:
			if use != unused {
				s.runs.wanted(run, no)
			}
		default:
			if err := s.row(no, cell, use); err != nil {
				return err
			}
		}
	}
	for rest := range p.Remains([]byte(row.Mark)) {
		r, _, err := row.Decode(rest)
		if err != nil {
			continue // only the row marker or a part of the row is left
		}
		if err := s.take(no, &r, unused); err != nil {
			return err
		}
	}
	return nil
}

// scanCell handles a cell, which should hold exactly one row.
func (s *scan) row(no page.No, cell []byte, use use) error {
	r, rest, err := row.Decode(cell)
	if err != nil || len(rest) > 0 {
		if bytes.HasPrefix(cell, []byte(row.Mark)) && use != unused {
			s.report.Rows.Malformed++
			s.report.damagedValue(ValueDamage{ID: idOf(cell), Page: no, Reason: "the row is not what its checksum says"})
		}
		return nil // a cell without the row marker does not belong to a table
	}
	return s.take(no, &r, use)
}

// scanOverflow handles a valid overflow run, which holds either one row or a large value of a tree.
func (s *scan) longRow(no page.No, run []byte, use use) error {
	value := page.Payload(run)[:page.OverflowBytes(run)]
	if !bytes.HasPrefix(value, []byte(row.Mark)) {
		s.dictionaries.offer(value)
		return nil
	}
	s.runs.has(no)
	return s.row(no, value, use)
}

// handleRow counts a row, and passes it to s.onRow or s.refs.
func (s *scan) take(no page.No, r *row.Row, use use) error {
	switch r.Kind() {
	case docrow.DocumentKind:
		s.report.Rows.Documents.add(r.FieldBytes())
	case docrow.TombstoneKind:
		s.report.Rows.Tombstones.add(r.FieldBytes())
	case docrow.ConflictKind:
		s.report.Rows.count(r.Kind(), r.FieldBytes())
	default:
		s.report.Rows.count(r.Kind(), r.FieldBytes())
		return s.belonging(no, r, use)
	}
	if why := s.problem(r); why != "" {
		s.malformed(no, r, why)
		return nil
	}
	s.ordinal++
	return s.found(found{ordinal: s.ordinal - 1, page: no, at: s.here, row: r, use: use})
}

// handleExtensionRow records a reference to an extension or revision row.
func (s *scan) belonging(no page.No, r *row.Row, use use) error {
	if s.marks == nil {
		return nil
	}
	if r.Kind() == docrow.RevisionKind {
		if why := s.problem(r); why != "" {
			s.malformed(no, r, why)
			return nil
		}
	}
	why, err := s.marks.add(r, s.here, s.tx, use)
	if why != "" {
		s.malformed(no, r, why)
	}
	return err
}

func (s *scan) malformed(no page.No, r *row.Row, why string) {
	s.report.Rows.Malformed++
	s.report.damagedValue(ValueDamage{ID: idOf(r.Bytes()), Page: no, Reason: why})
}

// validateRow returns the reason why a row with a valid checksum is not a valid document or
// tombstone, or "".
func (s *scan) problem(r *row.Row) string {
	fields := docrow.DocumentFields
	if r.Kind() == docrow.TombstoneKind {
		fields = docrow.TombstoneFields
	}
	if r.Fields() != fields {
		return "it has " + strconv.Itoa(r.Fields()) + " fields, not " + strconv.Itoa(fields)
	}
	return docrow.Problem(r)
}

// unverifiedID returns the result of peekID, or "" if there is none.
func idOf(src []byte) string {
	id, _ := seemingID(src)
	return id
}

// peekID returns the document ID of the row at the start of src, which is unverified and may be
// truncated. ok is false if the field is not a plausible ID.
func seemingID(src []byte) (id string, ok bool) {
	b, ok := row.PeekField(src, docrow.FieldID)
	if !ok || len(b) == 0 || len(b) > docrow.IDBytesMax || docrow.IDProblem(string(b)) != "" {
		return "", false
	}
	return string(b), true
}
