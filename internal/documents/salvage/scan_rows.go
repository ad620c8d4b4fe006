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
func (s *scan) scanDataPage(no page.No, data []byte, usage pageUsage) error {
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
			if usage != unused {
				s.overflows.addReference(run, no)
			}
		default:
			if err := s.scanCell(no, cell, usage); err != nil {
				return err
			}
		}
	}
	for rest := range p.Remnants([]byte(row.Magic)) {
		r, _, err := row.Decode(rest)
		if err != nil {
			continue // only row.Magic or a part of the row is left
		}
		if err := s.handleRow(no, &r, unused); err != nil {
			return err
		}
	}
	return nil
}

// scanCell handles a cell, which is the content of a slot or of an overflow run, and should hold
// exactly one row.
func (s *scan) scanCell(no page.No, cell []byte, usage pageUsage) error {
	r, rest, err := row.Decode(cell)
	if err != nil || len(rest) > 0 {
		if bytes.HasPrefix(cell, []byte(row.Magic)) && usage != unused {
			s.report.Rows.Malformed++
			s.report.addDamagedValue(ValueDamage{ID: unverifiedID(cell), Page: no, Reason: "row checksum mismatch"})
		}
		return nil // a cell that does not start with row.Magic does not belong to a table
	}
	return s.handleRow(no, &r, usage)
}

// scanOverflow handles a valid overflow run, which holds either one row or a large value of a tree.
// Such a value is ignored unless it is a compression dictionary.
func (s *scan) scanOverflow(no page.No, run []byte, usage pageUsage) error {
	value := page.Payload(run)[:page.OverflowBytes(run)]
	if !bytes.HasPrefix(value, []byte(row.Magic)) {
		s.dictionaries.addIfDictionary(value)
		return nil
	}
	s.overflows.addRun(no)
	return s.scanCell(no, value, usage)
}

// handleRow counts a row, and passes it to s.onRow or s.refs.
func (s *scan) handleRow(no page.No, r *row.Row, usage pageUsage) error {
	switch r.Kind() {
	case docrow.DocumentKind:
		s.report.Rows.Documents.add(r.FieldBytes())
	case docrow.TombstoneKind:
		s.report.Rows.Tombstones.add(r.FieldBytes())
	case docrow.ConflictKind:
		s.report.Rows.addOtherKind(r.Kind(), r.FieldBytes())
	default:
		s.report.Rows.addOtherKind(r.Kind(), r.FieldBytes())
		return s.handleExtensionRow(no, r, usage)
	}
	if reason := s.validateRow(r); reason != "" {
		s.reportMalformed(no, r, reason)
		return nil
	}
	s.ordinal++
	return s.onRow(foundRow{ordinal: s.ordinal - 1, page: no, position: s.position, row: r, usage: usage})
}

// handleExtensionRow records a reference to an extension or revision row.
func (s *scan) handleExtensionRow(no page.No, r *row.Row, usage pageUsage) error {
	if s.refs == nil {
		return nil
	}
	if r.Kind() == docrow.RevisionKind {
		if reason := s.validateRow(r); reason != "" {
			s.reportMalformed(no, r, reason)
			return nil
		}
	}
	reason, err := s.refs.add(r, s.position, s.tx, usage)
	if reason != "" {
		s.reportMalformed(no, r, reason)
	}
	return err
}

func (s *scan) reportMalformed(no page.No, r *row.Row, reason string) {
	s.report.Rows.Malformed++
	s.report.addDamagedValue(ValueDamage{ID: unverifiedID(r.Bytes()), Page: no, Reason: reason})
}

// validateRow returns the reason why a row with a valid checksum is not a valid document,
// tombstone, revision or conflicting version, or "".
func (s *scan) validateRow(r *row.Row) string {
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
func unverifiedID(src []byte) string {
	id, _ := peekID(src)
	return id
}

// peekID returns the document ID of the row at the start of src, which is unverified and may be
// truncated. ok is false if the field is not a plausible ID.
func peekID(src []byte) (id string, ok bool) {
	b, ok := row.PeekField(src, docrow.FieldID)
	if !ok || len(b) == 0 || len(b) > docrow.IDBytesMax || docrow.IDProblem(string(b)) != "" {
		return "", false
	}
	return string(b), true
}
