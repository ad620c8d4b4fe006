package linq

import "slices"

// pipeline is the compiled form of a query's clauses before the last one. Each item streams through
// all stages, and then to the consumer of the results. Only sorting and grouping must buffer all
// items. Each of them ends the pipeline with a barrier, which feeds another pipeline, so a query is
// a chain of pipelines.
type pipeline struct {
	stages  []stage
	barrier *barrier // nil in the last pipeline of the chain
}

// stage assigns a value, or each of its items in turn, to a variable. A where stage filters
// instead.
type stage struct {
	kind  clauseKind // fromClause, letClause or whereClause
	slot  int
	value eval
	off   int
}

// barrier buffers all items that reach it, and then passes them to the next pipeline, either
// grouped or sorted.
type barrier struct {
	// the sort keys, or the single key of a grouping
	keys       []eval
	descending []bool
	// savedSlots lists all variables that were declared before a sort. Their values are saved with
	// each item, and restored when the item leaves the sort.
	savedSlots []int
	item       eval // for a grouping, computes the element x in "group x by key"; nil for a sort
	groupSlot  int  // the variable that receives each group
	next       *pipeline
}

// run calls emit for each result of the pipeline. emit reads the result from the variables.
func (p *pipeline) run(r *run, emit func(*run)) {
	if p.barrier == nil {
		p.runStages(r, 0, emit)
		return
	}
	base := len(r.results)
	p.runStages(r, 0, p.barrier.collect)
	collected := slices.Clone(r.results[base:])
	r.results = r.results[:base]
	if p.barrier.item != nil {
		p.barrier.emitGroups(r, collected, emit)
		return
	}
	p.barrier.emitSorted(r, collected, emit)
}

// runStages runs the stages from index i on.
func (p *pipeline) runStages(r *run, i int, emit func(*run)) {
	for ; i < len(p.stages); i++ {
		s := &p.stages[i]
		v := s.value(r)
		switch s.kind {
		case whereClause:
			if !v.isTrue() {
				return
			}
		case letClause:
			r.vars[s.slot] = v
		default:
			p.runForEach(r, i, v, emit)
			return
		}
	}
	if r.err == nil {
		emit(r)
	}
}

// runForEach runs the stages after index i for each item of v.
func (p *pipeline) runForEach(r *run, i int, v value, emit func(*run)) {
	s := &p.stages[i]
	if v.isNull() {
		return
	}
	if v.kind != list && v.kind != object {
		r.fail(s.off, "%s has no items", v.kind)
		return
	}
	for k := range v.len() {
		if !r.step(s.off) {
			return
		}
		r.vars[s.slot] = v.item(k)
		p.runStages(r, i+1, emit)
	}
}

// collect pushes the values that the current item needs after the barrier onto r.results: its keys,
// followed by the element for a grouping, or by the saved variables for a sort.
func (b *barrier) collect(r *run) {
	for _, key := range b.keys {
		v := key(r)
		r.results = append(r.results, v)
	}
	if b.item != nil {
		v := b.item(r)
		r.results = append(r.results, v)
		return
	}
	for _, slot := range b.savedSlots {
		r.results = append(r.results, r.vars[slot])
	}
}

func (b *barrier) emitGroups(r *run, collected []value, emit func(*run)) {
	pairs := make([]keyedItem, 0, len(collected)/2)
	for i := 0; i < len(collected); i += 2 {
		pairs = append(pairs, keyedItem{collected[i], collected[i+1]})
	}
	for _, g := range (comparer{}).groupByKey(pairs) {
		r.vars[b.groupSlot] = g
		b.next.run(r, emit)
	}
}

func (b *barrier) emitSorted(r *run, collected []value, emit func(*run)) {
	rows := slices.Collect(slices.Chunk(collected, len(b.keys)+len(b.savedSlots)))
	slices.SortStableFunc(rows, func(x, y []value) int {
		for i, descending := range b.descending {
			if n := compareForSort(x[i], y[i]); n != 0 {
				if descending {
					return -n
				}
				return n
			}
		}
		return 0
	})
	for _, row := range rows {
		for i, slot := range b.savedSlots {
			r.vars[slot] = row[len(b.keys)+i]
		}
		b.next.run(r, emit)
	}
}

// planner compiles a sequence of clauses into pipelines.
type planner struct {
	*compiler
	first *pipeline
	last  *pipeline // the pipeline to which stages are added
	// base is an index in compiler.scope. A select or group clause drops the names from this index
	// on. The earlier names, such as an enclosing query's variables, stay visible.
	base int
	sort *barrier // the most recent sort barrier
}

func (c *compiler) newPlanner() *planner {
	p := &pipeline{}
	return &planner{compiler: c, first: p, last: p, base: len(c.scope)}
}

func (p *planner) addStage(s stage) { p.last.stages = append(p.last.stages, s) }

// addClause compiles c, which is not the final clause.
func (p *planner) addClause(c clause) {
	switch c.kind {
	case nestClause:
		p.base = len(p.scope)
	case fromClause:
		list := p.expr(c.value).eval
		p.addStage(stage{fromClause, p.declare(c.name), list, c.offset()})
	case letClause:
		p.scope = append(p.scope, p.bind(c.name, c.value))
	case whereClause:
		p.addStage(stage{kind: whereClause, value: p.expr(c.value).eval})
	case orderClause:
		p.addSortKey(c)
	case selectClause:
		b := p.bind(c.name, c.value)
		p.scope = append(p.scope[:p.base], b)
	case groupClause:
		b := &barrier{keys: []eval{p.expr(c.key).eval}, item: p.expr(c.value).eval, next: &pipeline{}}
		p.scope = p.scope[:p.base]
		b.groupSlot = p.declare(c.name)
		p.last.barrier, p.last = b, b.next
	}
}

// addSortKey adds a sort key. Consecutive keys share one sort.
func (p *planner) addSortKey(c clause) {
	key := p.expr(c.value).eval
	if p.sort != nil && p.sort.next == p.last && len(p.last.stages) == 0 {
		p.sort.keys, p.sort.descending = append(p.sort.keys, key), append(p.sort.descending, c.descending)
		return
	}
	b := &barrier{next: &pipeline{}, keys: []eval{key}, descending: []bool{c.descending}}
	p.sort = b
	for i := range p.slotCount {
		b.savedSlots = append(b.savedSlots, i)
	}
	p.last.barrier, p.last = b, b.next
}

// bind binds a name to the value of n. An alias for a variable costs nothing, and an object literal
// becomes a virtual object with one variable per member.
func (p *planner) bind(name string, n node) binding {
	if b, ok := p.lookupNode(n); ok {
		b.name = name
		return b
	}
	if n, ok := n.(*objectNode); ok {
		b := binding{name: name, members: []binding{}}
		for _, f := range n.fields {
			b.members = append(b.members, p.bind(f.name, f.value))
		}
		return b
	}
	value := p.expr(n).eval
	p.slotCount++
	p.addStage(stage{kind: letClause, slot: p.slotCount - 1, value: value})
	return binding{name: name, slot: p.slotCount - 1}
}

// subquery compiles a query that is nested in an expression. Its value is a list. A query that ends
// in "group x by key" is compiled like "group x by key into g select g", with a name for g that no
// definition can use.
func (c *compiler) subquery(n *queryNode) expr {
	scopeLen := len(c.scope)
	p := c.newPlanner()
	last := len(n.clauses) - 1
	for _, cl := range n.clauses[:last] {
		p.addClause(cl)
	}
	final := n.clauses[last]
	if final.kind == groupClause {
		final.name = "(group)"
		p.addClause(final)
		final = clause{value: &nameNode{final.pos, final.name}}
	}
	result := c.expr(final.value).eval
	c.scope = c.scope[:scopeLen]
	emit := func(r *run) {
		v := result(r)
		r.results = append(r.results, v)
	}
	query := p.first
	return expr{eval: func(r *run) value {
		base := len(r.results)
		query.run(r, emit)
		items := slices.Clone(r.results[base:])
		r.results = r.results[:base]
		return listValue(items)
	}}
}
