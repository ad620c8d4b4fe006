package condition

import (
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// zoneOf returns the time zone of a call of date_trunc, also after durations are added to it, or "".
func (b *builder) zoneOf(v rql.Value) string {
	v = withoutDurations(v)
	if b.scope.Column != nil {
		v = withoutDurations(cmp.Or(b.scope.Column(v), v))
	}
	if c, _ := v.(*rql.Call); rql.IsCall(v, "date_trunc") && len(c.Args) > 2 && !rql.DependsOnRow(c.Args[2]) {
		return b.value(c.Args[2]).Str()
	}
	return ""
}

func withoutDurations(v rql.Value) rql.Value {
	if c, ok := v.(*rql.Call); ok && c.AddsDuration() {
		return withoutDurations(c.Args[0])
	}
	return v
}

// localizeDates returns c with the constant dates that it compares replaced by their midnights in the time
// zone of its subject, if that has one.
func (b *builder) localizeDates(c rql.Condition) rql.Condition {
	zone := b.zoneOf(rql.Subject(c))
	if zone == "" {
		return c
	}
	switch c := c.(type) {
	case *rql.Compare:
		return &rql.Compare{Pos: c.Pos, Left: c.Left, Op: c.Op, Right: b.localize(c.Right, zone)}
	case *rql.Between:
		return &rql.Between{Pos: c.Pos, Operand: c.Operand, Low: b.localize(c.Low, zone), High: b.localize(c.High, zone)}
	case *rql.In:
		in := &rql.In{Pos: c.Pos, Operand: c.Operand, All: c.All}
		for _, v := range c.List {
			if in.List = append(in.List, b.localize(v, zone)); !b.isLiteral(v) {
				continue
			}
			for item := range b.value(v).Items() {
				if start := midnight(item, zone, c.Pos); start != nil {
					in.List = append(in.List, start)
				}
			}
		}
		return in
	}
	return c
}

func (b *builder) localize(v rql.Value, zone string) rql.Value {
	if c, ok := v.(*rql.Call); ok && c.AddsDuration() {
		return &rql.Call{Pos: c.Pos, Name: c.Name, Args: []rql.Value{b.localize(c.Args[0], zone), c.Args[1]}}
	}
	if !b.isLiteral(v) {
		return v
	}
	return cmp.Or(midnight(b.value(v), zone, v.Position()), v)
}

// midnight returns the expression for the start of a day in a zone, or nil if date is not a date.
func midnight(date jsondoc.Value, zone string, at rql.Pos) rql.Value {
	if _, err := time.Parse(time.DateOnly, date.Str()); err != nil {
		return nil
	}
	literal := func(text string) rql.Value { return &rql.StringLit{Pos: at, Text: text} }
	return &rql.Call{Pos: at, Name: "date_trunc", Args: []rql.Value{literal("day"), literal(date.Str()), literal(zone)}}
}
