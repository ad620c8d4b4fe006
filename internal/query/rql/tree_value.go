package rql

import (
	"strconv"
	"strings"
)

// Value is an operand: a literal, a *Param, a *Path, a *Call or a *Case.
type Value interface {
	SelectExpr
	value()
}

// StringLit is a string literal. Text is its unescaped value.
type StringLit struct {
	Pos
	Text string
}

// NumberLit is a number literal. Text is the number as written, such as 500_000 or -1.50, so no
// precision is lost before it is converted.
type NumberLit struct {
	Pos
	Text string
}

// BoolLit is true or false.
type BoolLit struct {
	Pos
	Value bool
}

// NullLit is null.
type NullLit struct{ Pos }

// Param is $Name.
type Param struct {
	Pos
	Name string
}

// Path is a field path. It has at least one segment.
type Path struct {
	Pos
	Segments []Segment
}

// Segment is one step of a path.
type Segment struct {
	Name    string
	Quoted  bool // written in quotes; the name may then contain dots and []
	Array   bool // followed by [], which selects every item of the array
	Indexed bool // followed by [Index]; a second position is a segment without a name
	Index   int
}

// Call is a function call that returns a value. Name is the canonical spelling of a built-in
// function, or the name of a declared function as it was declared. Member is the path after the
// call, as in cmpxchg('k').name.
//
// An arithmetic operator is a call whose Name is its sign.
type Call struct {
	Pos
	Name       string
	Args       []Value
	Member     []Segment
	IsDeclared bool // the query declares the function, which hides a built-in one
	IsDistinct bool // as in count(distinct x)
}

// DurationLit is an amount of time, such as 7d. It occurs only on the right of + and -.
type DurationLit struct {
	Pos
	Amount int64
	Unit   string // an element of durationUnits
}

// Case is "case when … then … else … end". Else may be nil.
type Case struct {
	Pos
	Branches []Branch
	Else     Value
	// IsCondition reports that the query has just a condition here, whose value is true or false.
	IsCondition bool
}

// Branch is one "when … then …" of a Case.
type Branch struct {
	When Condition
	Then Value
}

func (*DurationLit) value()    {}
func (*DurationLit) selected() {}
func (*Case) value()           {}
func (*Case) selected()        {}

func (*StringLit) value() {}
func (*NumberLit) value() {}
func (*BoolLit) value()   {}
func (*NullLit) value()   {}
func (*Param) value()     {}
func (*Path) value()      {}
func (*Call) value()      {}

func (*StringLit) selected()  {}
func (*NumberLit) selected()  {}
func (*BoolLit) selected()    {}
func (*NullLit) selected()    {}
func (*Param) selected()      {}
func (*Path) selected()       {}
func (*Call) selected()       {}
func (*Facet) selected()      {}
func (*TimeSeries) selected() {}

// Int64 returns the number if it is written without a fraction or an exponent and fits in an int64.
func (n *NumberLit) Int64() (int64, bool) {
	i, err := strconv.ParseInt(strings.ReplaceAll(n.Text, "_", ""), 10, 64)
	return i, err == nil
}

// Float64 returns the nearest float64, or false if the number is out of range.
func (n *NumberLit) Float64() (float64, bool) {
	f, err := strconv.ParseFloat(strings.ReplaceAll(n.Text, "_", ""), 64)
	return f, err == nil
}

// Text returns the path without quotes, as in u.roles[].role. The path 'a.b', which is one quoted
// segment, therefore has the same text as the path a.b, which has two segments.
func (p *Path) Text() string {
	if len(p.Segments) == 1 && !p.Segments[0].Array && !p.Segments[0].Indexed {
		return p.Segments[0].Name
	}
	var b strings.Builder
	for i, s := range p.Segments {
		if i > 0 && s.Name != "" {
			b.WriteByte('.')
		}
		b.WriteString(s.Name)
		b.WriteString(s.subscript())
	}
	return b.String()
}

func (s *Segment) subscript() string {
	switch {
	case s.Array:
		return "[]"
	case s.Indexed:
		return "[" + strconv.Itoa(s.Index) + "]"
	}
	return ""
}
