package inverted

// intersect returns the rows of the documents that have a matching row for each query in terms.
func (s *search) intersect(terms []Query) (rows set, err error) {
	if len(terms) == 0 {
		return s.rowsOf(All{})
	}
	several, err := s.severals()
	if err != nil {
		return set{}, err
	}
	for i, q := range terms {
		some, err := s.rowsOf(q)
		if err == nil {
			some, err = s.withSiblings(some, several)
		}
		if err != nil {
			return set{}, err
		}
		if rows = rows.and(some); i == 0 {
			rows = some
		}
	}
	return rows, nil
}

// withSiblings returns rows together with all other rows of their documents. multiRow holds the
// rows whose documents may have others.
func (s *search) withSiblings(rows, several set) (set, error) {
	some := rows.and(several)
	if some.count == 0 {
		return rows, nil
	}
	g := newGather(s.size)
	g.addSet(rows)
	var siblings []uint32
	seen := map[string]bool{}
	for row := range some.all() {
		r, err := s.look(row)
		if err != nil {
			return set{}, err
		}
		document := documentOf(r.id)
		if seen[string(document)] {
			continue
		}
		seen[string(document)] = true
		if siblings, err = s.appendRowsOf(siblings[:0], document); err != nil {
			return set{}, err
		}
		for _, sibling := range siblings {
			g.add(sibling)
		}
	}
	return g.set(), nil
}
