package rql

import "fmt"

// includeFunctions lists the functions of the include clause, in canonical spelling.
var includeFunctions = [...]string{
	"counters", "timeseries", "cmpxchg", "revisions", "highlight", "explanations", "timings",
}

// includeItems parses the items of the include clause.
func (p *parser) includeItems() []Include {
	items := []Include{p.includeItem()}
	for p.accept(tokenComma) {
		items = append(items, p.includeItem())
	}
	return items
}

func (p *parser) includeItem() Include {
	pos := p.tok.pos
	if p.tok.kind != tokenIdent || !p.peekIs(tokenOpenParen) {
		return &IncludePath{pos, p.path()}
	}
	word := p.tok
	p.next()
	p.openParen()
	item := p.includeFunction(pos, word)
	p.closeParen()
	return item
}

func (p *parser) includeFunction(pos Pos, word token) Include {
	switch {
	case word.isWord("counters"):
		return p.includeCounters(pos)
	case word.isWord("timeseries"):
		return p.includeTimeSeries(pos)
	case word.isWord("cmpxchg"):
		return &IncludeCompareExchange{pos, p.path()}
	case word.isWord("revisions"):
		return p.includeRevisions(pos)
	case word.isWord("highlight"):
		return p.includeHighlight(pos)
	case word.isWord("explanations"):
		return &IncludeExplanations{pos, p.optionsParam()}
	case word.isWord("timings"):
		return &IncludeTimings{pos}
	}
	hint := didYouMean(word.text, includeFunctions[:]...)
	if hint == "" {
		hint = "paths are included without a function: include Company"
	}
	p.fail(pos, fmt.Sprintf("unknown function '%s' in include", word.text), hint)
	return nil
}

// includeCounters parses the arguments of counters(…). An optional unquoted path names the field
// that holds the ID of the counters' document. It is followed by counter names, which are strings
// or parameters.
func (p *parser) includeCounters(pos Pos) Include {
	c := &IncludeCounters{Pos: pos}
	if p.tok.kind == tokenCloseParen {
		return c
	}
	if p.tok.kind == tokenIdent {
		c.Source = p.path()
		if !p.accept(tokenComma) {
			return c
		}
	}
	for {
		c.Names = append(c.Names, p.stringOrParam("the name of a counter in quotes, or a parameter"))
		if !p.accept(tokenComma) {
			return c
		}
	}
}

func (p *parser) stringOrParam(what string) Value {
	pos := p.tok.pos
	switch p.tok.kind {
	case tokenString:
		p.next()
		return &StringLit{pos, p.last.text}
	case tokenParam:
		p.next()
		return &Param{pos, p.last.text}
	}
	p.failExpected(what)
	return nil
}

func (p *parser) numberOrParam() Value {
	pos := p.tok.pos
	switch p.tok.kind {
	case tokenNumber:
		p.next()
		return &NumberLit{pos, p.last.text}
	case tokenParam:
		p.next()
		return &Param{pos, p.last.text}
	}
	p.failExpected("a number or parameter")
	return nil
}

// includeTimeSeries parses the arguments of timeseries(…): [source,] name [, range]. The source is
// the path of a field that holds the ID of the document with the series. The range is last(…),
// first(…), or two arguments for its start and end. If two arguments precede the range, the first
// is the source.
func (p *parser) includeTimeSeries(pos Pos) Include {
	t := &IncludeTimeSeries{Pos: pos}
	args := []Value{p.seriesArg()}
	for p.accept(tokenComma) {
		if r, ok := p.countedRange(); ok {
			t.Range = r
			break
		}
		args = append(args, p.seriesArg())
	}
	if t.Range.Kind == RangeAll && len(args) > 2 {
		t.Range = IncludeRange{Kind: RangeBetween, From: args[len(args)-2], To: args[len(args)-1]}
		args = args[:len(args)-2]
	}
	p.setSeriesName(t, args)
	return t
}

// seriesArg parses a string, a path, a parameter or null.
func (p *parser) seriesArg() Value {
	pos := p.tok.pos
	switch v := p.operand(valueOperand).(type) {
	case nil, *StringLit, *Path, *Param, *NullLit:
		return v
	}
	p.fail(pos, "expected a time series name or a range bound", "write timeseries('HeartRate', null, null)")
	return nil
}

// setSeriesName sets the source and the name of t from the arguments that precede the range.
func (p *parser) setSeriesName(t *IncludeTimeSeries, args []Value) {
	if p.err != nil {
		return
	}
	switch len(args) {
	case 2:
		path, ok := args[0].(*Path)
		if !ok {
			p.fail(args[0].Position(), "expected a path to the document of the time series", "a path is written without quotes")
		}
		t.Source, t.Name = path, args[1]
	case 1:
		t.Name = args[0]
	default:
		p.fail(t.Pos, "timeseries takes a path, a name and a range", "write timeseries(Patient, 'HeartRate', null, null)")
		return
	}
	if _, ok := t.Name.(*NullLit); ok {
		p.fail(t.Name.Position(), "expected the name of a time series", "")
	}
}

// countedRange parses a range such as last(3, 'Month') or first(10), if one begins at the current
// token.
func (p *parser) countedRange() (IncludeRange, bool) {
	r := IncludeRange{}
	switch {
	case p.isWord("last"):
		r.Kind = RangeLast
	case p.isWord("first"):
		r.Kind = RangeFirst
	}
	if r.Kind == RangeAll || !p.peekIs(tokenOpenParen) {
		return IncludeRange{}, false
	}
	p.next()
	p.openParen()
	r.Count = p.numberOrParam()
	if p.accept(tokenComma) {
		r.Unit = p.stringOrParam("a unit of time in quotes, or a parameter")
	}
	p.closeParen()
	return r, true
}

func (p *parser) includeRevisions(pos Pos) Include {
	r := &IncludeRevisions{Pos: pos}
	for {
		argPos := p.tok.pos
		switch v := p.operand(valueOperand).(type) {
		case nil, *StringLit, *Path, *Param:
			r.Args = append(r.Args, v)
		default:
			p.fail(argPos, "expected a path, a date in quotes, or a parameter", "")
		}
		if !p.accept(tokenComma) {
			return r
		}
	}
}

func (p *parser) includeHighlight(pos Pos) Include {
	h := &IncludeHighlight{Pos: pos, Field: p.path()}
	p.comma()
	h.FragmentLength = p.numberOrParam()
	p.comma()
	h.FragmentCount = p.numberOrParam()
	if p.accept(tokenComma) {
		h.Options = p.optionsParam()
		if h.Options == nil {
			p.failExpected("a parameter with options")
		}
	}
	return h
}

// optionsParam parses a query parameter that holds options. If the current token is not a
// parameter, it consumes nothing and returns nil.
func (p *parser) optionsParam() *Param {
	if p.tok.kind != tokenParam {
		return nil
	}
	p.next()
	return &Param{p.last.pos, p.last.text}
}
