package raven

import (
	"cmp"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// value is the value of a field: a string, or a number in bytes or seconds if it has a unit. The
// zero value means that the field has no measurement.
type value struct {
	valid  bool
	number float64
	text   string
}

func number(n float64) value { return value{valid: true, number: n} }

// withNumber returns n, which was computed from v, as a value that is valid only if v is.
func (v value) withNumber(n float64) value {
	if !v.valid {
		return value{}
	}
	return number(n)
}

// plus returns the sum of two values, which is valid if either of them is.
func (v value) plus(other value) value {
	return value{valid: v.valid || other.valid, number: v.number + other.number}
}

// readFunc computes a field for an object. The functions in this file build and combine them.
type readFunc func(object) value

var (
	isAuto    = contains(statType, "Auto")
	isFaulty  = contains(statType, "Faulty")
	isReduce  = contains(statType, "Reduce")
	isErrored = contains(statState, "Error")

	indexedRate = sumIndexes(onlyIf(not(isReduce), statRate(statMapped)))
	mappedRate  = sumIndexes(onlyIf(isReduce, statRate(statMapped)))
	reducedRate = sumIndexes(statRate(statReduced))

	meanDatabaseRequestSeconds = ratio(statRate(statRequestSeconds), statRate(statRequests))
)

func one(object) value { return number(1) }

func objectName(o object) value { return value{valid: true, text: cmp.Or(o.name, o.database)} }

func isLoaded(o object) value { return number(metrics.Bool(o.isOpen())) }

// stat reads a statistic of the object.
func stat(s statistic) readFunc {
	return func(o object) value { return o.view.find(o.metric, o.labels(string(s))) }
}

// statRate reads the increase of a counter per second. The counters of an index that was created
// within the window began at zero, even if its first build ended before its first sample.
func statRate(s statistic) readFunc {
	return func(o object) value {
		v := o.view
		if created, count := stat(statCreatedAt)(o), stat(s)(o); created.valid && count.valid {
			first, ok := v.firstPoint(metrics.RavenNode, nodeID.labels(string(statStartedAt)), rateWindow)
			if ok && created.number >= unixSeconds(first.At) {
				return number(count.number / v.latest.At.Sub(first.At).Seconds())
			}
		}
		return v.rate(o.metric, o.labels(string(s)), rateWindow)
	}
}

// metric reads the series whose labels are the names of the object.
func metric(name metrics.Name) readFunc { return labeled(name, "") }

// labeled is like metric, for a series with one more label.
func labeled(name metrics.Name, label string) readFunc {
	return func(o object) value { return o.view.find(name, o.labels(label)) }
}

// total reads the sum of all series of a metric.
func total(name metrics.Name) readFunc {
	return func(o object) value {
		return value{valid: len(o.view.latest.Series[name]) > 0, number: o.view.latest.Sum(name)}
	}
}

func totalRate(name metrics.Name, window time.Duration) readFunc {
	return func(o object) (sum value) {
		for _, s := range o.view.latest.Series[name] {
			sum = sum.plus(o.view.rate(name, s.Labels, window))
		}
		return sum
	}
}

func sumDatabases(read readFunc) readFunc {
	return func(o object) value { return sumObjects(o.view.databases, read) }
}

func sumIndexes(read readFunc) readFunc {
	return func(o object) value {
		if !o.isOpen() {
			return value{}
		}
		return sumObjects(o.children(metrics.RavenIndex), read)
	}
}

func sumObjects(list []object, read readFunc) value {
	sum := value{valid: len(list) == 0}
	for _, o := range list {
		sum = sum.plus(read(o))
	}
	return sum
}

// contains reads 1 if a statistic contains a substring, and 0 otherwise.
func contains(s statistic, substring string) readFunc {
	return func(o object) value {
		v := stat(s)(o)
		return v.withNumber(metrics.Bool(strings.Contains(v.text, substring)))
	}
}

// onlyIf reads 0 for an object for which condition reads 0.
func onlyIf(condition, read readFunc) readFunc {
	return func(o object) value {
		if condition(o).number == 0 {
			return number(0)
		}
		return read(o)
	}
}

func not(read readFunc) readFunc {
	return func(o object) value {
		v := read(o)
		return v.withNumber(1 - v.number)
	}
}

func percent(read readFunc) readFunc {
	return func(o object) value {
		v := read(o)
		return v.withNumber(min(100*v.number, 100))
	}
}

func ratio(dividend, divisor readFunc) readFunc {
	return func(o object) value {
		a, b := dividend(o), divisor(o)
		if b.number == 0 {
			return value{}
		}
		return a.withNumber(a.number / b.number)
	}
}

// since reads the seconds since a Unix time.
func since(read readFunc) readFunc {
	return func(o object) value {
		v := read(o)
		return v.withNumber(max(unixSeconds(o.view.latest.At)-v.number, 0))
	}
}

// until reads the seconds until a Unix time, or 0 if it has passed.
func until(read readFunc) readFunc {
	return func(o object) value {
		v := read(o)
		return v.withNumber(max(v.number-unixSeconds(o.view.latest.At), 0))
	}
}

// alerts reads the number of alerts of a database that have one of the severities.
func alerts(severities ...string) readFunc {
	return func(o object) (sum value) {
		for _, severity := range severities {
			sum = sum.plus(number(o.view.alerts[alertGroup{o.database, severity}]))
		}
		return sum
	}
}

// certificateExpiry reads when the certificate that clients see expires.
func certificateExpiry(o object) value {
	return cmp.Or(labeled(metrics.CertificateExpiry, "server")(o), labeled(metrics.CertificateExpiry, "node")(o))
}

func oldestBackupAt(o object) (oldest value) {
	for _, s := range o.view.latest.Series[metrics.BackupLastSuccess] {
		if !oldest.valid || s.Value < oldest.number {
			oldest = number(s.Value)
		}
	}
	return oldest
}

// lastRequestAt reads the time of the last sample after which a request was completed.
func lastRequestAt(o object) (last value) {
	for _, s := range o.view.latest.Series[metrics.RequestsTotal] {
		for p := range o.view.history.Points(metrics.RequestsTotal, s.Labels, time.Time{}) {
			if p.Value != s.Value {
				last = number(max(last.number, unixSeconds(p.At)))
			}
		}
	}
	return last
}

// meanRequestSeconds reads the mean duration of requests other than streams, which can last for days.
func meanRequestSeconds(o object) value {
	var count, seconds float64
	for _, s := range o.view.latest.Series[metrics.RequestDurationSeconds] {
		first, ok := o.view.firstPoint(metrics.RequestDurationSeconds, s.Labels, rateWindow)
		if ok && s.Labels[0] != "stream" {
			count += s.Value - first.Value
			seconds += s.Distribution.SumSeconds - first.Summary.Sum
		}
	}
	if count <= 0 {
		return value{}
	}
	return number(seconds / count)
}
