package rql

// Subscription is the parsed query of a subscription. Only Declarations, From, Where, Load, Select
// and Include are set in its Query, and Where may contain ScriptCondition nodes.
type Subscription struct {
	*Query
	// Revisions is true if the option "(Revisions = true)" follows the collection name. The option
	// is removed from From.Filter, which is therefore always nil.
	Revisions bool
}

// ParseSubscription parses the query of a subscription. The language is RQL without the features
// that need an index, a complete result set or parameters, and with JavaScript expressions as
// additional conditions.
//
// The errors are the same as for Parse. The text is limited to SubscriptionBytesMax bytes.
func ParseSubscription(text string) (*Subscription, error) {
	p, err := newParser(text, SubscriptionBytesMax)
	if err != nil {
		return nil, err
	}
	p.subscription = true
	p.next()
	s := &Subscription{Query: p.query()}
	if p.err == nil {
		s.Revisions = p.subscriptionSource(&s.From)
		p.checkSubscriptionSelect(s.Select)
		p.checkSubscriptionIncludes(s.Include)
	}
	if p.err != nil {
		return nil, p.err
	}
	return s, nil
}

// reject fails on a query feature that subscriptions do not support.
func (p *parser) reject(pos Pos, feature, hint string) {
	p.fail(pos, "a subscription cannot use "+feature, hint)
}

func (p *parser) rejectParameter(pos Pos) {
	p.reject(pos, "parameters", "write the value in the query")
}

// checkSubscriptionClause fails if subscriptions do not support clause c, which begins at the
// current token.
func (p *parser) checkSubscriptionClause(c clauseKind) {
	pos := p.tok.pos
	switch c {
	case clauseGroupBy:
		p.reject(pos, "group by", "it sends documents one by one; to aggregate them, use a map-reduce index")
	case clauseOrderBy:
		p.reject(pos, "order by",
			"documents arrive in the order of their last change; to keep related ones in order, set the option OrderBy")
	case clauseFilter:
		p.reject(pos, "filter", "write the condition after where")
	case clauseLimit, clauseOffset, clauseFilterLimit:
		p.reject(pos, clauseWords[c], "it sends all matching documents; the worker sets the batch size")
	case clauseUpdate:
		p.reject(pos, "update", "change documents in the worker")
	}
}

// subscriptionSource validates the from clause and reports whether it requests revisions. It clears
// f.Filter, which holds that option after parsing.
func (p *parser) subscriptionSource(f *From) bool {
	if f.Kind == Index {
		p.reject(f.NameAt, "an index", "name a collection: from Orders")
	}
	option := f.Filter
	if f.Filter = nil; option == nil {
		return false
	}
	if c, ok := option.(*Compare); ok && c.Op == Equal {
		name, isPath := c.Left.(*Path)
		value, isBool := c.Right.(*BoolLit)
		if isPath && isBool && foldEqual(name.Text(), "revisions") {
			return value.Value
		}
	}
	p.fail(option.Position(), "only (Revisions = true) can follow the collection", "write conditions after where")
	return false
}

// checkSubscriptionCondition rejects the conditions that a subscription cannot use, because they
// need an index, only affect ranking, or depend on the current time.
func (p *parser) checkSubscriptionCondition(c Condition) {
	const searchHint = "compare fields with =, startsWith(), endsWith() or regex(), or use JavaScript: o.Name.includes('text')"
	switch c := c.(type) {
	case *Compare:
		if call, ok := c.Right.(*Call); ok && p.findDeclaration(call.Name) == nil && (call.Name == "now" || call.Name == "today") {
			p.reject(call.Pos, call.Name+"()",
				"a document is checked when it changes, not when time passes; to deliver it later, set the option Delayed")
		}
	case *Search:
		p.reject(c.Pos, "search()", searchHint)
	case *Fuzzy:
		p.reject(c.Pos, "fuzzy()", searchHint)
	case *Proximity:
		p.reject(c.Pos, "proximity()", searchHint)
	case *MoreLikeThis:
		p.reject(c.Pos, "moreLikeThis()", searchHint)
	case *Match:
		if c.Func == Lucene {
			p.reject(c.Pos, "lucene()", searchHint)
		}
	case *Boost:
		p.reject(c.Pos, "boost()", "documents have no score here; write the condition without it")
	case *Intersect:
		p.reject(c.Pos, "intersect()", "join the conditions with and")
	case *VectorSearch:
		p.reject(c.Pos, "vector.search()", "it needs an index; use a query")
	case *Spatial:
		p.reject(c.Pos, c.Func.String()+"()", "use JavaScript: spatial.distance(o.Lat, o.Lng, 52.5, 13.4) < 10")
	}
}

func (p *parser) checkSubscriptionSelect(s *Select) {
	const aggregateHint = "it sends documents one by one; use a query for results over many documents"
	if s == nil {
		return
	}
	if s.Distinct {
		p.reject(s.Pos, "select distinct", aggregateHint)
	}
	for _, item := range s.Items {
		switch v := item.Value.(type) {
		case *Facet:
			p.reject(v.Pos, "facet()", aggregateHint)
		case Value:
			Walk(v, func(v Value) bool {
				if c, ok := v.(*Call); ok && (IsAggregate(c) || IsCall(c, "suggest") || IsCall(c, "key")) {
					p.reject(c.Pos, c.Name+"()", aggregateHint)
				}
				return IsComputed(v)
			})
		}
	}
}

func (p *parser) checkSubscriptionIncludes(items []Include) {
	for _, item := range items {
		switch item.(type) {
		case *IncludePath, *IncludeCounters, *IncludeTimeSeries:
		default:
			p.reject(item.Position(), "this include", "it can include documents, counters() and timeseries()")
		}
	}
}
