package inverted

// intersect returns the rows of the documents that have a matching row for each of the operands.
// Unlike in And, the operands may be matched by different rows of the document.
func (s *searcher) intersect(operands []Query) (rows rowSet, err error) {
	if len(operands) == 0 {
		return s.evalQuery(All{})
	}
	multiRow, err := s.rowsOfMultiRowDocuments()
	if err != nil {
		return rowSet{}, err
	}
	for i, q := range operands {
		matches, err := s.evalQuery(q)
		if err == nil {
			matches, err = s.addSiblingRows(matches, multiRow)
		}
		if err != nil {
			return rowSet{}, err
		}
		if rows = rows.and(matches); i == 0 {
			rows = matches
		}
	}
	return rows, nil
}

// addSiblingRows returns rows together with all other rows of their documents. multiRow holds the
// rows whose documents may have other rows.
func (s *searcher) addSiblingRows(rows, multiRow rowSet) (rowSet, error) {
	shared := rows.and(multiRow)
	if shared.count == 0 {
		return rows, nil
	}
	builder := newRowSetBuilder(s.rowLimit)
	builder.addSet(rows)
	var siblings []uint32
	seen := map[string]bool{}
	for row := range shared.all() {
		r, err := s.loadRecord(row)
		if err != nil {
			return rowSet{}, err
		}
		document := trimItemSuffix(r.id)
		if seen[string(document)] {
			continue
		}
		seen[string(document)] = true
		if siblings, err = s.appendDocumentRows(siblings[:0], document); err != nil {
			return rowSet{}, err
		}
		for _, sibling := range siblings {
			builder.add(sibling)
		}
	}
	return builder.build(), nil
}
