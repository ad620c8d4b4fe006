package condition

import (
	"cmp"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/rql"
)

// zoneOf returns the time zone of the first call of date_trunc that v takes its value from, or "".
func (b *builder) zoneOf(v rql.Value) string { return b.findZone(v, b.scope.Column) }

// findZone implements zoneOf. column is nil where names cannot refer to columns.
func (b *builder) findZone(v rql.Value, column func(rql.Value) rql.Value) (zone string) {
	var sources []rql.Value
	switch c := v.(type) {
	case *rql.Path:
		if column != nil {
			return b.findZone(column(v), nil)
		}
	case *rql.Case:
		for _, branch := range c.Branches {
			sources = append(sources, branch.Then)
		}
		sources = append(sources, c.Else)
	case *rql.Call:
		switch {
		case rql.IsCall(c, "date_trunc") && len(c.Args) > 2 && !rql.DependsOnRow(c.Args[2]):
			return b.value(c.Args[2]).Str()
		case rql.IsCall(c, "min"), rql.IsCall(c, "max"):
			return b.findZone(c.Args[0], nil)
		case rql.IsCall(c, "date_trunc"), rql.IsCall(c, "coalesce"), c.AddsDuration():
			sources = c.Args
		}
	}
	for i := 0; i < len(sources) && zone == ""; i++ {
		zone = b.findZone(sources[i], column)
	}
	return zone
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
			in.List = append(in.List, b.localizeItems(v, zone)...)
		}
		return in
	}
	return c
}

// localizeItems is like localize for a value that may be a list.
func (b *builder) localizeItems(v rql.Value, zone string) (items []rql.Value) {
	if !b.isLiteral(v) || b.value(v).Kind() != jsondoc.Array {
		return []rql.Value{b.localize(v, zone)}
	}
	list := b.value(v)
	for item := range list.Items() {
		if start := midnight(item, zone, v.Position()); start != nil {
			items = append(items, start)
		}
	}
	if len(items) < max(list.Len(), 1) {
		items = append(items, v)
	}
	return items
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
