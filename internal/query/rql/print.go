package rql

import "strconv"

// String returns the query as canonical RQL on one line: clauses in a fixed order, keywords and
// functions in their usual case, strings in single quotes, and only the parentheses that are
// necessary. JavaScript is printed as it was written.
//
// If q came from Parse, parsing the result gives a tree equal to q except for positions.
func (q *Query) String() string {
	p := printer{b: make([]byte, 0, 256)}
	p.query(q)
	return string(p.b)
}

func (p *printer) query(q *Query) {
	for i := range q.Declarations {
		p.declaration(&q.Declarations[i])
	}
	p.from(&q.From)
	hasJoins := q.FirstJoin() != nil
	if hasJoins {
		p.load(q.Load)
	}
	p.groupBy(q.GroupBy)
	if q.Where != nil {
		p.text(" where ")
		p.condition(q.Where)
	}
	if q.Having != nil {
		p.text(" having ")
		p.condition(q.Having)
	}
	p.orderBy(q.OrderBy)
	if !hasJoins {
		p.load(q.Load)
	}
	if q.Filter != nil {
		p.text(" filter ")
		p.condition(q.Filter)
	}
	p.selectClause(q.Select)
	p.includes(q.Include)
	p.limit(q.Limit)
	if q.FilterLimit != nil {
		p.text(" filter_limit ")
		p.value(q.FilterLimit)
	}
	if q.Update != nil {
		p.text(" update ")
		p.script(q.Update.Text)
	}
}

// FormatCondition returns c as RQL, as it would appear after "where".
func FormatCondition(c Condition) string {
	p := printer{}
	p.condition(c)
	return string(p.b)
}

// FormatValue returns v as RQL.
func FormatValue(v Value) string {
	p := printer{}
	p.value(v)
	return string(p.b)
}

type printer struct {
	b          []byte
	hideValues bool               // print a shape; see Query.AppendShape
	formatPath func(*Path) string // see FormatValueWith; usually nil
}

func (p *printer) text(s string)   { p.b = append(p.b, s...) }
func (p *printer) quoted(s string) { p.b = appendQuoted(p.b, s) }

// name prints an alias or the name of a collection, quoted if necessary.
func (p *printer) name(s string) {
	if isPlainName(s) {
		p.text(s)
		return
	}
	p.quoted(s)
}

func (p *printer) alias(s string) {
	if s != "" {
		p.text(" as ")
		p.name(s)
	}
}

// comma prints ", " before every item but the first.
func (p *printer) comma(i int) {
	if i > 0 {
		p.text(", ")
	}
}

func (p *printer) declaration(d *Declaration) {
	if d.Function != nil {
		p.text("declare function " + d.Name)
	} else {
		p.text("declare timeseries " + d.Name)
	}
	p.text("(")
	for i, name := range d.Params {
		p.comma(i)
		p.parameterName(name)
	}
	p.text(") ")
	if d.Function != nil {
		p.script(d.Function.Text)
	} else {
		p.text("{ ")
		p.timeSeries(d.TimeSeries)
		p.text(" }")
	}
	p.text(" ")
}

func (p *printer) from(f *From) {
	p.text("from ")
	switch f.Kind {
	case AllDocs:
		p.text("@all_docs")
	case Index:
		p.text("index ")
		p.quoted(f.Name)
	default:
		p.name(f.Name)
	}
	if f.Filter != nil {
		p.text(" (")
		p.condition(f.Filter)
		p.text(")")
	}
	p.alias(f.Alias)
}

func (p *printer) groupBy(keys []GroupKey) {
	for i, k := range keys {
		p.clauseItem(i, " group by ")
		if k.Array {
			p.text("array(")
			p.path(k.Path)
			p.text(")")
		} else if k.Path == nil {
			p.leadingValue(k.Computed)
		} else {
			p.path(k.Path)
		}
	}
}

// clauseItem prints the separator before item i of a clause: the clause's keyword for the first
// item, and a comma for the others.
func (p *printer) clauseItem(i int, clause string) {
	if i == 0 {
		p.text(clause)
		return
	}
	p.text(", ")
}

func (p *printer) orderBy(items []OrderItem) {
	for i, item := range items {
		p.clauseItem(i, " order by ")
		p.value(item.By)
		if item.As != OrderDefault {
			p.text(" as " + item.As.String())
		}
		if item.Desc {
			p.text(" desc")
		}
		p.text([...]string{"", " nulls first", " nulls last"}[item.Nulls])
	}
}

func (p *printer) load(items []LoadItem) {
	for i, item := range items {
		if i > 0 && item.Kind == Load && items[i-1].Kind == Load {
			p.text(", ")
		} else {
			p.text(" " + item.Kind.String() + " ")
		}
		switch {
		case item.ID != nil:
			p.value(item.ID)
		case item.Series != nil:
			p.text("timeseries(")
			p.timeSeries(item.Series)
			p.text(")")
		case item.On != nil:
			p.name(item.Collection)
		default:
			p.ambiguousPath(item.Path)
		}
		p.alias(item.Alias)
		if item.Array {
			p.text("[]")
		}
		if item.On != nil {
			p.text(" on ")
			p.condition(item.On)
		}
	}
}

func (p *printer) limit(l *Limit) {
	switch {
	case l == nil:
	case l.Offset == nil:
		p.text(" limit ")
		p.value(l.Size)
	case l.Size == nil:
		p.text(" offset ")
		p.value(l.Offset)
	default:
		p.text(" limit ")
		p.value(l.Offset)
		p.text(", ")
		p.value(l.Size)
	}
}

func (p *printer) value(v Value) {
	if p.hideValues && isConstant(v) {
		p.text("?")
		return
	}
	switch v := v.(type) {
	case *StringLit:
		p.quoted(v.Text)
	case *NumberLit:
		p.text(v.Text)
	case *BoolLit:
		p.b = strconv.AppendBool(p.b, v.Value)
	case *NullLit:
		p.text("null")
	case *Param:
		p.text("$" + v.Name)
	case *Path:
		p.path(v)
	case *Call:
		p.call(v)
	case *DurationLit:
		p.text(strconv.FormatInt(v.Amount, 10) + v.Unit)
	case *Case:
		p.caseExpression(v)
	}
}

func (p *printer) values(list []Value) {
	for i, v := range list {
		p.comma(i)
		p.value(v)
	}
}

func (p *printer) call(c *Call) {
	if c.precedence() != notOperator {
		p.operator(c)
		return
	}
	p.text(c.Name + "(")
	if len(c.Args) > 0 && IsAggregate(c) {
		p.aggregateArgs(c)
	} else {
		p.values(c.Args)
	}
	p.text(")")
	for i := range c.Member {
		p.text(".")
		p.segment(&c.Member[i])
	}
}

func (p *printer) path(path *Path) {
	if p.formatPath != nil {
		p.text(p.formatPath(path))
		return
	}
	for i := range path.Segments {
		if i > 0 && path.Segments[i].Name != "" {
			p.text(".")
		}
		p.segment(&path.Segments[i])
	}
}

func (p *printer) segment(s *Segment) {
	if s.Quoted {
		p.quoted(s.Name)
	} else {
		p.text(s.Name)
	}
	switch {
	case s.Array:
		p.text("[]")
	case s.Indexed:
		p.text("[")
		p.b = strconv.AppendInt(p.b, int64(s.Index), 10)
		p.text("]")
	}
}
