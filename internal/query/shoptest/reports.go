package shoptest

import (
	"fmt"
	"math/rand/v2"
)

// Report is a query on the result of DrawReportDocuments. Its SQL is for PostgreSQL with the locale C, the
// time zone UTC, and tables orders and companies of (id text, d jsonb).
type Report struct {
	RQL, SQL string
	// IsOrdered reports that the rows are a page in the order of their only column.
	IsOrdered bool
}

// DrawReportCondition returns a condition on the orders with the alias o.
func DrawReportCondition(r *rand.Rand) string {
	return (&reportDrawer{r, []string{"o"}}).condition(2).rql
}

// DrawReport returns a random report. The column with a percentile, if any, is named p.
func DrawReport(r *rand.Rand) Report {
	d := &reportDrawer{r, []string{"o"}}
	from := d.source()
	if d.IntN(3) > 0 {
		from = compose("%s "+d.oneOf("where", "where", "filter")+" %s", "%s where %s", from,
			joinFragments([]fragment{d.condition(d.IntN(3)), d.condition(0)}[:1+d.IntN(2)], " and "))
	}
	measure, columns := d.number(2), []fragment{same("%s as a", d.value(2)), compose("id(o) as b", "o.id as b")}
	if d.IntN(4) > 0 {
		var keys []fragment
		measure, columns = d.aggregate(), []fragment{d.otherAggregate()}
		for i := range d.IntN(3) {
			key := d.value(d.IntN(3))
			keys, columns = append(keys, key), append(columns, same("%s as k%d", key, i))
		}
		if keys == nil {
			return selectColumns(from, append(columns, same("%s as m", measure)))
		}
		// Without having, a summed field in where would stand for its sum.
		having := choose(r, same("count(*) > 0"), d.compare(d.aggregate(), d.numberLiteral(), "(%s)::float8"))
		from = same("%s group by %s having %s", from, joinFragments(keys, ", "), having)
	}
	if measure = same("%s as m", measure); d.IntN(4) > 0 {
		return selectColumns(from, append(columns, measure))
	}
	direction := choose(r, compose("", " nulls first"), compose(" desc", " desc nulls last"), same(" nulls last"))
	report := selectColumns(same("%s order by m%s limit %d offset %d", from, direction, 1+d.IntN(9), d.IntN(3)), []fragment{measure})
	report.IsOrdered = true
	return report
}

func selectColumns(from fragment, columns []fragment) Report {
	query := compose("%s select %s", "select %[2]s %[1]s", from, joinFragments(columns, ", "))
	return Report{RQL: query.rql, SQL: query.sql}
}

func joinFragments(list []fragment, separator string) fragment {
	if len(list) == 1 {
		return list[0]
	}
	return same("%s%s%s", list[0], separator, joinFragments(list[1:], separator))
}

// source returns the from clause with its joins, and adds their aliases.
func (d *reportDrawer) source() fragment {
	from := same("from Orders as o")
	for i := range d.IntN(3) {
		alias, earlier := fmt.Sprint("j", i), *d
		d.aliases = append(d.aliases, alias)
		byID := compose("id(%s) = %s", "%s.id = lower(%s)", alias, earlier.field("Company", "text"))
		byText := compose("%s.Name = %s", "lower(%s.d->>'Name') = lower(%s)", alias, earlier.text(1))
		on := choose(d.Rand, byID, byID, byText, same("%s and %s", byText, byID),
			compose("exact(%s.Name = %s)", "%s.d->>'Name' = %s", alias, earlier.text(0)),
			compose("%s = %s.Units", "%s = (%s.d->>'Units')::numeric", earlier.number(1), alias),
			compose("id(%s) = o.Lines[].Company", "%s.id in (select lower(l->>'Company') from "+sqlItems("o")+" l)", alias),
			compose("%s.Lines[].Units = o.Units", "%s.d->'Lines' @> jsonb_build_array(jsonb_build_object('Units', "+
				"coalesce(nullif(o.d->'Units', 'null'), '99')))", alias))
		if d.IntN(3) == 0 {
			on = same("%s and %s", on, d.condition(1))
		}
		join := same("%sjoin Companies as %s on %s", d.oneOf("", "left "), alias, on)
		if parent := d.oneOf(earlier.aliases...); d.IntN(3) == 0 {
			join = compose("unnest "+parent+".Lines as %s", "cross join lateral "+sqlItems(parent)+" %s(d)", alias)
		}
		from = same("%s %s", from, join)
	}
	return from
}

// aggregate returns an aggregate whose value is an exact number.
func (d *reportDrawer) aggregate() fragment {
	x := d.number(d.IntN(3))
	sum := compose("sum(%s)", "coalesce(sum(%s), 0)", x)
	return choose(d.Rand, same("count(*)"), sum, same("%s(%s)", d.oneOf("min", "max"), x),
		same("count(%s%s)", d.oneOf("", "distinct "), d.value(1)),
		compose("avg(%s)", sqlQuotient("sum(%[1]s)", "count(%[1]s)"), x),
		same("round(%s * 2 - count(*), 1)", sum),
		compose("sum(o.Lines[].Units * o.Lines[].Price + %s)",
			"coalesce(sum((select sum((l->>'Units')::numeric * (l->>'Price')::numeric + %s) from "+sqlItems("o")+" l)), 0)", d.number(0)))
}

func (d *reportDrawer) otherAggregate() fragment {
	const percentile = "percentile_cont(%[2]v / 100.0) within group (order by %[1]s) as p"
	return choose(d.Rand, same("%s as a", d.aggregate()), same("max(%s) as a", d.time(1)),
		compose("min(%s) as a", "(array_agg(%[1]s order by lower(%[1]s), %[1]s))[1] as a", d.text(1)),
		compose("median(%[1]s) as p", percentile, d.number(1), 50),
		compose("percentile(%s, %v) as p", percentile, d.number(1), choose(d.Rand, 0, 12.5, 95, 100)))
}
