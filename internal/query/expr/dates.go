package expr

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/numeric"
)

// calendarUnit is a unit of date_trunc and date_part. Its functions take wall clock times.
type calendarUnit struct {
	name  string
	part  func(time.Time) int
	start func(time.Time) time.Time // nil if the unit is only for date_part
	// keepsOffset is set for the units within a day: an hour that the clocks repeat is two hours.
	keepsOffset bool
}

var calendarUnits = []calendarUnit{
	{"minute", time.Time.Minute, func(t time.Time) time.Time { return t.Truncate(time.Minute) }, true},
	{"hour", time.Time.Hour, func(t time.Time) time.Time { return t.Truncate(time.Hour) }, true},
	{"day", time.Time.Day, func(t time.Time) time.Time { return t.Truncate(24 * time.Hour) }, false},
	// Truncate counts from January 1 of the year 1, which is a Monday.
	{"week", isoWeek, func(t time.Time) time.Time { return t.Truncate(7 * 24 * time.Hour) }, false},
	{"month", func(t time.Time) int { return int(t.Month()) }, startOfMonths(1), false},
	{"quarter", func(t time.Time) int { return int(t.Month()+2) / 3 }, startOfMonths(3), false},
	{"year", time.Time.Year, startOfMonths(12), false},
	{"isodow", func(t time.Time) int { return int(t.Weekday()+6)%7 + 1 }, nil, false},
}

func isoWeek(t time.Time) int {
	_, week := t.ISOWeek()
	return week
}

func startOfMonths(n time.Month) func(time.Time) time.Time {
	return func(t time.Time) time.Time {
		year, month, _ := t.Date()
		return time.Date(year, month-(month-1)%n, 1, 0, 0, 0, 0, time.UTC)
	}
}

// constantText returns the value of e if it is a constant string, and otherwise "".
func (e *Expr) constantText() string {
	if !e.isConstant {
		return ""
	}
	return e.value(nil).Str()
}

func calendarCall(name string, args []*Expr) (*Expr, *ArgumentError) {
	i := slices.IndexFunc(calendarUnits, func(u calendarUnit) bool { return strings.EqualFold(u.name, args[0].constantText()) })
	if i < 0 || name == "date_trunc" && calendarUnits[i].start == nil {
		return nil, &ArgumentError{
			What: "is not a unit of " + name + "()",
			Hint: "write 'minute', 'hour', 'day', 'week', 'month', 'quarter' or 'year'; date_part() also has 'isodow'",
		}
	}
	z := utc
	if len(args) > 2 {
		if z = loadZone(args[2].constantText()); z == nil {
			return nil, &ArgumentError{Index: 2, What: "is not a time zone", Hint: "write an IANA name such as 'Europe/Berlin'"}
		}
	}
	if name == "date_trunc" {
		return dateTrunc(&calendarUnits[i], args[1], z), nil
	}
	return newNumber(func(r *binding.Row) (numeric.Decimal, bool) {
		t, ok := z.parse(args[1].value(r))
		return numeric.New(int64(calendarUnits[i].part(t.Add(z.offsetAt(t)))), 0), ok
	}), nil
}

func dateTrunc(unit *calendarUnit, x *Expr, z *zone) *Expr {
	return New(func(r *binding.Row) jsondoc.Value {
		t, ok := z.parse(x.value(r))
		if !ok {
			return jsondoc.Value{}
		}
		offset := z.offsetAt(t)
		start := unit.start(t.Add(offset))
		if unit.keepsOffset {
			return z.format(r, start.Add(-offset))
		}
		return z.format(r, z.firstInstant(start))
	})
}

func dateDiff(args []*Expr) (*Expr, *ArgumentError) {
	units := map[string]int64{"second": 1, "minute": 60, "hour": 60 * 60, "day": secondsPerDay}
	unitSeconds := units[unicode15.ToLower(args[0].constantText())]
	if unitSeconds == 0 {
		return nil, &ArgumentError{What: "is not a unit of date_diff()", Hint: "write 'second', 'minute', 'hour' or 'day'"}
	}
	return newNumber(func(r *binding.Row) (numeric.Decimal, bool) {
		from, hasFrom := utc.parse(args[1].value(r))
		to, hasTo := utc.parse(args[2].value(r))
		if !hasFrom || !hasTo {
			return numeric.Decimal{}, false
		}
		ticks := numeric.New(int64(to.Nanosecond()-from.Nanosecond())/100, -7)
		return numeric.New(to.Unix()-from.Unix(), 0).Add(ticks).Div(numeric.New(unitSeconds, 0))
	}), nil
}

// AddDuration returns the expression for a time plus an rql.DurationLit. Days and longer units follow the
// calendar of the named zone, or of UTC if there is no such zone.
func AddDuration(x *Expr, amount int64, unit, zoneName string) *Expr {
	z := cmp.Or(loadZone(zoneName), utc)
	months := amount * map[string]int64{"mo": 1, "q": 3, "y": 12}[unit]
	seconds := amount * map[string]int64{"s": 1, "min": 60, "h": 60 * 60, "d": secondsPerDay}[unit]
	var nanoseconds int64
	if unit == "ms" {
		nanoseconds = amount * int64(time.Millisecond)
	}
	calendar := utc
	if months != 0 || unit == "d" && amount != 0 {
		calendar = z
	}
	return New(func(r *binding.Row) jsondoc.Value {
		t, ok := utc.parse(x.value(r))
		t = t.Add(calendar.offsetAt(t))
		if ok && months != 0 {
			t, ok = AddMonths(t, months)
		}
		if !ok {
			return jsondoc.Value{}
		}
		return z.format(r, calendar.firstInstant(time.Unix(t.Unix()+seconds, int64(t.Nanosecond())+nanoseconds)))
	})
}

// AddMonths adds months to t, which is in UTC. A day beyond the end of the new month becomes its last.
// It returns false for more than 10,000 years.
func AddMonths(t time.Time, months int64) (_ time.Time, ok bool) {
	const monthsMax = 120_000
	if months < -monthsMax || months > monthsMax {
		return t, false
	}
	first := t.AddDate(0, int(months), 1-t.Day())
	return first.AddDate(0, 0, min(t.Day(), first.AddDate(0, 1, -1).Day())-1), true
}
