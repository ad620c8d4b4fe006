package inverted

// intersect returns the rows of the documents that have a matching row for each query in terms.
func (s *searcher) intersect(terms []Query) (rows rowSet, err error) {
	if len(terms) == 0 {
		return s.rowsOf(All{})
	}
	multiRow, err := s.multiRowDocuments()
	if err != nil {
		return rowSet{}, err
	}
	for i, q := range terms {
		matches, err := s.rowsOf(q)
		if err == nil {
			matches, err = s.withSiblings(matches, multiRow)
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
func (s *searcher) withSiblings(rows, multiRow rowSet) (rowSet, error) {
	shared := rows.and(multiRow)
	if shared.count == 0 {
		return rows, nil
	}
	g := newRowSetBuilder(s.rowLimit)
	g.addSet(rows)
	var siblings []uint32
	seen := map[string]bool{}
	for row := range shared.all() {
		r, err := s.loadRecord(row)
		if err != nil {
			return rowSet{}, err
		}
		document := documentOf(r.id)
		if seen[string(document)] {
			continue
		}
		seen[string(document)] = true
		if siblings, err = s.appendRowsOf(siblings[:0], document); err != nil {
			return rowSet{}, err
		}
		for _, sibling := range siblings {
			g.add(sibling)
		}
	}
	return g.build(), nil
}
