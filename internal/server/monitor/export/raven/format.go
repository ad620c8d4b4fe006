package raven

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/export/snmp"
)

// format specifies how JSON and SNMP represent a field. Prometheus gets the number as it is.
type format struct {
	kind    formatKind
	unit    float64  // of a number, in bytes or seconds; 1 for a count
	maximum float64  // of an integer; 0 for a number with a fraction
	names   []string // of an enumeration, in the order of their numbers
}

type formatKind int

const (
	numberKind formatKind = iota
	durationKind
	stringKind
	listKind
	boolKind
	timeKind
	enumKind
)

const (
	listSeparator = ";"
	integerMax    = 1 << 53 // integers up to this one are exact in a float64
)

var (
	asFloat = format{unit: 1}
	// asInt32 is for properties that Telegraf decodes as int32. It rejects a whole response if one
	// of them is larger.
	asInt32        = format{unit: 1, maximum: math.MaxInt32}
	asInt64        = format{unit: 1, maximum: integerMax}
	asKibibytes    = format{unit: 1 << 10, maximum: integerMax}
	asMebibytes    = format{unit: 1 << 20, maximum: integerMax}
	asMilliseconds = format{unit: 0.001}
	asSeconds      = format{kind: durationKind, unit: 1}
	asWholeSeconds = format{kind: durationKind, unit: 1, maximum: math.MaxInt32}
	asString       = format{kind: stringKind}
	asList         = format{kind: listKind}
	asBool         = format{kind: boolKind}
	asTime         = format{kind: timeKind}

	asIndexType = asEnum(
		"None", "AutoMap", "AutoMapReduce", "Map", "MapReduce", "Faulty", "JavaScriptMap", "JavaScriptMapReduce")
)

// asEnum returns the format of an enumeration. Its values may be given by name or by number.
func asEnum(names ...string) format { return format{kind: enumKind, names: names} }

func (f format) toPrometheus(v value) float64 {
	if i := slices.Index(f.names, v.text); i >= 0 {
		return float64(i)
	}
	return v.number
}

func (f format) toJSON(v value) any {
	switch f.kind {
	case stringKind:
		return v.text
	case listKind:
		return strings.Split(v.text, listSeparator)
	case boolKind:
		return v.number != 0
	case timeKind:
		return time.Unix(int64(v.number), 0).UTC().Format(time.RFC3339)
	case enumKind:
		return f.names[min(int(f.toPrometheus(v)), len(f.names)-1)]
	case numberKind, durationKind:
	}
	if f.maximum > 0 && f.kind == numberKind {
		return int64(min(math.Round(v.number/f.unit), f.maximum)) // rounded as in SNMP
	}
	if f.maximum > 0 {
		return int64(min(v.number/f.unit, f.maximum))
	}
	return v.number / f.unit
}

func (f format) toSNMP(v value) snmp.Value {
	switch f.kind {
	case numberKind:
		return snmp.Gauge(v.number / f.unit)
	case durationKind:
		return snmp.Duration(v.number)
	case listKind:
		return snmp.String(v.text)
	case boolKind:
		if v.number != 0 {
			return snmp.String("True")
		}
		return snmp.String("False")
	default:
		return snmp.String(f.toJSON(v).(string))
	}
}

// legend returns a sentence with the numbers of an enumeration, preceded by a space. It returns ""
// for other formats.
func (f format) legend() string {
	var text string
	for i, name := range f.names {
		text += fmt.Sprintf(" %d = %s.", i, name)
	}
	return text
}
