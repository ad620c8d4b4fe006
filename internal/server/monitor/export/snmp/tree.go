package snmp

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/gosnmp/gosnmp"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// OID is an object identifier.
type OID []uint32

// ParseOID parses numbers that are separated, and optionally preceded, by a dot.
func ParseOID(text string) (OID, error) {
	var oid OID
	for part := range strings.SplitSeq(strings.TrimPrefix(text, "."), ".") {
		n, err := strconv.ParseUint(part, 10, 32)
		if err != nil || len(oid) == oidLengthMax {
			return nil, fault.Errorf(fault.Invalid,
				"%.80q is not an OID: expected at most %d numbers with dots, such as 1.3.6.1.2.1.1.3.0", text, oidLengthMax)
		}
		oid = append(oid, uint32(n))
	}
	return oid, nil
}

// Child returns a new OID that extends o.
func (o OID) Child(numbers ...uint32) OID { return slices.Concat(o, numbers) }

// HasPrefix reports whether o is prefix or one of its descendants.
func (o OID) HasPrefix(prefix OID) bool {
	return len(o) >= len(prefix) && slices.Equal(o[:len(prefix)], prefix)
}

func (o OID) String() string {
	var text []byte
	for i, n := range o {
		if i > 0 {
			text = append(text, '.')
		}
		text = strconv.AppendUint(text, uint64(n), 10)
	}
	return string(text)
}

// Value is a value with its SNMP type.
type Value struct {
	syntax gosnmp.Asn1BER
	Data   any // a string or a uint32
}

// String returns an OCTET STRING of valid UTF-8. It truncates text to the length of a display string.
func String(text string) Value {
	return Value{gosnmp.OctetString, strings.ToValidUTF8(text[:min(len(text), stringBytesMax)], "?")}
}

// Gauge returns the Gauge32 that is closest to n.
func Gauge(n float64) Value { return Value{gosnmp.Gauge32, clampUint32(n)} }

// Duration returns the TimeTicks that are closest to a number of seconds. They end at 497 days.
func Duration(seconds float64) Value { return Value{gosnmp.TimeTicks, clampUint32(seconds * 100)} }

// Identifier returns an OBJECT IDENTIFIER.
func Identifier(oid OID) Value { return Value{gosnmp.ObjectIdentifier, oid.String()} }

func clampUint32(n float64) uint32 { return uint32(min(max(math.Round(n), 0), math.MaxUint32)) }

// Variable is one value that an agent serves.
type Variable struct {
	OID   OID
	Value Value
}

// Tree is an immutable set of variables, sorted by OID.
type Tree []Variable

// NewTree sorts list in place, and returns it as a Tree. The OIDs must be distinct.
func NewTree(list []Variable) Tree {
	slices.SortFunc(list, func(a, b Variable) int { return slices.Compare(a.OID, b.OID) })
	return list
}

// Find returns the variable with an OID, and reports whether there is one.
func (t Tree) Find(oid OID) (Variable, bool) {
	if i, found := t.search(oid); found {
		return t[i], true
	}
	return Variable{}, false
}

// next returns the first variable after an OID, and reports whether there is one.
func (t Tree) next(oid OID) (Variable, bool) {
	i, found := t.search(oid)
	if found {
		i++
	}
	if i == len(t) {
		return Variable{}, false
	}
	return t[i], true
}

func (t Tree) search(oid OID) (int, bool) {
	return slices.BinarySearchFunc(t, oid, func(v Variable, oid OID) int { return slices.Compare(v.OID, oid) })
}
