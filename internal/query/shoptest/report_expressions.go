package shoptest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// fragment is the same part of a report in both languages. The SQL spells out the rules of RQL: case
// folding, two-valued logic, and division and comparison in doubles.
type fragment struct {
	rql, sql   string
	exists     string // for a stored field, the SQL condition that it is not missing
	zone       string // for a time, the zone of its calendar, if that is not UTC
	isMidnight bool   // in zone
}

// compose formats both languages. An argument that is not a fragment is the same in both.
func compose(rql, sql string, args ...any) fragment {
	rqlArgs, sqlArgs := slices.Clone(args), slices.Clone(args)
	for i, arg := range args {
		if f, ok := arg.(fragment); ok {
			rqlArgs[i], sqlArgs[i] = f.rql, f.sql
		}
	}
	return fragment{rql: fmt.Sprintf(rql, rqlArgs...), sql: fmt.Sprintf(sql, sqlArgs...)}
}

// same is compose for syntax that both languages have.
func same(format string, args ...any) fragment { return compose(format, format, args...) }

func sqlQuotient(a, b string) string {
	return "(round(" + a + ", 80) / nullif(" + b + ", 0))::float8::text::numeric"
}

func sqlItems(alias string) string {
	return "jsonb_array_elements(nullif(" + alias + ".d->'Lines', 'null'))"
}

// reportDrawer draws expressions over its aliases, which all have the same fields.
type reportDrawer struct {
	*rand.Rand
	aliases []string
}

func (d *reportDrawer) oneOf(texts ...string) string { return choose(d.Rand, texts...) }

func (d *reportDrawer) field(name, sqlType string) fragment {
	alias, object := d.oneOf(d.aliases...), ""
	if object = alias + ".d"; alias == "o" && d.IntN(12) == 0 {
		alias, object = "o.Lines[1]", "o.d->'Lines'->1"
	}
	return fragment{
		rql: alias + "." + name, sql: "(" + object + "->>'" + name + "')::" + sqlType, exists: object + " ? '" + name + "'",
	}
}

func (d *reportDrawer) numberLiteral() fragment {
	return compose("%s", "(%s)::numeric", d.oneOf("0", "1", "2", "3", "-1", "0.5", "2.25"))
}

func (d *reportDrawer) number(depth int) fragment {
	if depth == 0 || d.IntN(4) == 0 {
		return d.field(d.oneOf("Units", "Price"), "numeric")
	}
	a, b := d.number(depth-1), choose(d.Rand, d.number(depth-1), d.numberLiteral())
	switch d.IntN(11) {
	case 0, 1:
		return same("(%s %s %s %s %s)", a, d.oneOf("+", "-", "*"), b, d.oneOf("+", "-", "*"), d.numberLiteral())
	case 2:
		return compose("(%s / %s)", sqlQuotient("%s", "%s"), a, b)
	case 3:
		return compose("(%s %% %s)", "(%s %% nullif(%s, 0))", a, b)
	case 4:
		return same("%s(%s)", d.oneOf("abs", "floor", "ceil", "round", " -"), a)
	case 5:
		return same("round(%s, %d)", a, d.IntN(4)-1)
	case 6:
		return choose(d.Rand, compose("length(%s)", "length(%s)::numeric", d.text(depth-1)),
			compose("length(o.Lines)", "jsonb_array_length(nullif(o.d->'Lines', 'null'))::numeric"))
	case 7:
		return compose("date_part('%s', %s, '%s')", "extract(%s from %s at time zone '%s')",
			d.oneOf(d.unit(), d.unit(), "isodow"), d.time(depth-1), d.oneOf(reportZones...))
	case 8:
		return compose("date_diff('%s', %s, %s)",
			sqlQuotient("extract(epoch from %[3]s - %[2]s)", "extract(epoch from interval '1 %[1]s')"),
			d.oneOf("second", "minute", "hour", "day"), d.time(depth-1), d.time(0))
	}
	return d.choice(depth, a, b)
}

// choice returns an expression whose value is a, b or null.
func (d *reportDrawer) choice(depth int, a, b fragment) fragment {
	when := d.condition(depth - 1)
	return choose(d.Rand, same("coalesce(%s, %s)", a, b), same("case when %s then %s end", when, a),
		same("case when %s then %s else %s end", when, a, b))
}

func (d *reportDrawer) textLiteral() fragment { return same("'%s'", d.oneOf(reportWords...)) }

func (d *reportDrawer) text(depth int) fragment {
	if depth == 0 || d.IntN(3) == 0 {
		return d.field("Name", "text")
	}
	a := d.text(depth - 1)
	return choose(d.Rand, same("%s(%s)", d.oneOf("lower", "upper"), a), d.choice(depth, a, d.textLiteral()),
		same("concat(%s, '-', %s)", a, d.field("Units", "numeric")))
}

func (d *reportDrawer) unit() string {
	return d.oneOf("minute", "hour", "day", "week", "month", "quarter", "year")
}

func (d *reportDrawer) time(depth int) fragment {
	switch {
	case depth == 0 || d.IntN(4) == 0:
		return d.field("At", "timestamptz")
	case d.IntN(2) == 0:
		return d.shifted(d.time(depth - 1))
	}
	unit, zone := d.unit(), d.oneOf(reportZones...)
	t := same("date_trunc('%s', %s, '%s')", unit, d.time(depth-1), zone)
	t.zone, t.isMidnight = zone, unit != "minute" && unit != "hour"
	return t
}

// shifted adds a duration to t. In a zone, it adds days only to a midnight, because PostgreSQL chooses the
// other one of a repeated hour.
func (d *reportDrawer) shifted(t fragment) fragment {
	addsDays := (t.zone == "" || t.isMidnight) && d.IntN(2) == 0
	unit, local := d.oneOf("ms=1 ms", "s=1 s", "min=1 min", "h=1 h"), ""
	if addsDays {
		unit, local = d.oneOf("d=1 d", "mo=1 mon", "q=3 mon", "y=1 y"), t.atTimeZone()
	}
	rql, sql, _ := strings.Cut(unit, "=")
	sum := compose("(%s %s %d"+rql+")", "((%s"+local+" %s %d * interval '"+sql+"')"+local+")",
		t, d.oneOf("+", "-"), d.IntN(4))
	sum.zone, sum.isMidnight = t.zone, addsDays
	return sum
}

// atTimeZone returns the SQL that converts between instants and the wall clock times of the zone of f.
func (f fragment) atTimeZone() string { return " at time zone '" + cmp.Or(f.zone, "UTC") + "'" }

func (d *reportDrawer) value(depth int) fragment {
	return choose(d.Rand, d.number, d.text, d.time)(depth)
}

// compare returns a comparison with a constant. convert is the SQL for the form in which both are compared.
func (d *reportDrawer) compare(a, constant fragment, convert string) fragment {
	if d.IntN(6) == 0 && a.exists != "" { // A stored null differs from any value.
		return compose("%s != %s", "coalesce("+a.exists+" and "+convert+" is distinct from "+convert+", false)", a, constant)
	}
	operator := d.oneOf("=", "<", "<=", ">", ">=")
	return compose("%s %s %s", "coalesce("+convert+" %s "+convert+", false)", a, operator, constant)
}

func (d *reportDrawer) condition(depth int) fragment {
	const double, folded = "(%s)::float8", "lower(%s)"
	switch d.IntN(9 + 4*min(depth, 1)) {
	case 0:
		return d.compare(d.number(depth), d.numberLiteral(), double)
	case 1:
		return d.compare(d.text(depth), d.textLiteral(), folded)
	case 2:
		return compose("exact(%s)", "%s", d.compare(d.text(0), d.textLiteral(), "%s"))
	case 3:
		t := d.time(depth)
		day := compose("'%s'", "('%s'::timestamp"+t.atTimeZone()+")", d.oneOf(reportDays...))
		day.zone, day.isMidnight = t.zone, true
		return d.compare(t, choose(d.Rand, day, d.shifted(day)), "%s")
	case 4:
		return same("%s is %snull", d.value(depth), d.oneOf("", "not "))
	case 5:
		return compose("%s %slike '%s'", "%[2]scoalesce(%[1]s ilike '%[3]s', false)",
			d.text(depth), d.oneOf("", "not "), d.oneOf("an%", "%B", "_n_", "%o%", "%", "ann"))
	case 6:
		return compose("%s %sin (1, 2, %s + 1)", "%[2]scoalesce((%[1]s)::float8 in (1, 2, %[3]s + 1), false)",
			d.number(depth), d.oneOf("", "not "), d.number(0))
	case 7:
		return compose("%s + 0 %s %s * 2", "coalesce((%s)::float8 %s (%s * 2)::float8, false)",
			d.number(depth), d.oneOf("=", "!=", "<", ">="), d.number(0))
	case 8:
		return compose("%s between %s and 5", "coalesce((%s)::float8 between %s and 5, false)", d.number(depth), d.number(0))
	case 9:
		alias := fmt.Sprint("i", len(d.aliases))
		inner := reportDrawer{d.Rand, append(slices.Clone(d.aliases), alias, alias)}
		return compose("any(o.Lines as %s where %s)", "exists(select from "+sqlItems("o")+" %s(d) where %s)",
			alias, inner.condition(depth-1))
	case 10:
		return same("(not (%s))", d.condition(depth-1))
	}
	return same("(%s %s %s)", d.condition(depth-1), d.oneOf("and", "or"), d.condition(depth-1))
}
