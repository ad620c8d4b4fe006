package rql

func (p *printer) selectClause(s *Select) {
	if s == nil {
		return
	}
	p.text(" select ")
	if s.Distinct {
		p.text("distinct ")
	}
	switch {
	case s.All:
		p.text("*")
	case s.Object != nil:
		p.script(s.Object.Text)
	}
	for i, item := range s.Items {
		p.comma(i)
		if path, ok := item.Value.(*Path); ok && item.IsDoubleQuoted {
			p.doubleQuoted(path.Segments[0].Name)
		} else {
			p.selected(item.Value)
		}
		p.alias(item.Alias)
	}
}

// doubleQuoted prints a name that may be a string constant, and that a shape therefore hides.
func (p *printer) doubleQuoted(name string) {
	if p.hideValues {
		p.text("<field>")
		return
	}
	p.b = appendQuotedWith(p.b, name, '"')
}

func (p *printer) selected(v SelectExpr) {
	switch v := v.(type) {
	case *Facet:
		p.facet(v)
	case *TimeSeries:
		p.text("timeseries(")
		p.timeSeries(v)
		p.text(")")
	case Value:
		p.leadingValue(v)
	}
}

func (p *printer) facet(f *Facet) {
	p.text("facet(")
	argCount := 0
	if f.Field != nil {
		p.path(f.Field)
		argCount++
	}
	if f.Setup != nil {
		p.text("id(")
		p.value(f.Setup)
		p.text(")")
		argCount++
	}
	for _, r := range f.Ranges {
		p.comma(argCount)
		p.condition(r)
		argCount++
	}
	for _, a := range f.Aggregations {
		p.comma(argCount)
		p.text(a.Func + "(")
		p.path(a.Path)
		p.text(")")
		p.alias(a.Alias)
		argCount++
	}
	if f.Options != nil {
		p.comma(argCount)
		p.value(f.Options)
	}
	p.text(")")
}

func (p *printer) includes(items []Include) {
	for i, item := range items {
		p.clauseItem(i, " include ")
		p.include(item)
	}
}

func (p *printer) include(item Include) {
	switch x := item.(type) {
	case *IncludePath:
		p.ambiguousPath(x.Path)
		return
	case *IncludeCounters:
		p.text("counters(")
		if x.Source != nil {
			p.path(x.Source)
		}
		if x.Source != nil && len(x.Names) > 0 {
			p.text(", ")
		}
		p.list(x.Names)
	case *IncludeTimeSeries:
		p.includeTimeSeries(x)
	case *IncludeCompareExchange:
		p.text("cmpxchg(")
		p.ambiguousPath(x.Path)
	case *IncludeRevisions:
		p.text("revisions(")
		p.list(x.Args)
	case *IncludeHighlight:
		p.text("highlight(")
		p.path(x.Field)
		p.nextArg(x.FragmentLength)
		p.nextArg(x.FragmentCount)
		p.nextParamArg(x.Options)
	case *IncludeExplanations:
		p.text("explanations(")
		if x.Options != nil {
			p.value(x.Options)
		}
	case *IncludeTimings:
		p.text("timings(")
	}
	p.text(")")
}

// nextParamArg is nextArg for a *Param. It is needed because a nil *Param converted to a Value is
// not nil.
func (p *printer) nextParamArg(v *Param) {
	if v != nil {
		p.nextArg(v)
	}
}

// includeTimeSeries prints t without the closing parenthesis of timeseries(…), which the caller
// adds.
func (p *printer) includeTimeSeries(t *IncludeTimeSeries) {
	p.text("timeseries(")
	if t.Source != nil {
		p.path(t.Source)
		p.text(", ")
	}
	p.value(t.Name)
	switch t.Range.Kind {
	case RangeBetween:
		p.nextArg(t.Range.From)
		p.nextArg(t.Range.To)
		return
	case RangeAll:
		return
	case RangeLast:
		p.text(", last(")
	case RangeFirst:
		p.text(", first(")
	}
	p.value(t.Range.Count)
	p.nextArg(t.Range.Unit)
	p.text(")")
}
