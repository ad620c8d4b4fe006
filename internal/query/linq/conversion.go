package linq

import (
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	dec "github.com/rookerydb/rookery/internal/query/linq/decimal"
)

// conversion converts a value to another type. ok is false if that is not possible.
type conversion func(v value) (value, bool)

// lookupConversion returns the conversion to a C# type. A nullable type such as int? has the same
// conversion as int.
func lookupConversion(typ string) (conversion, bool) {
	switch strings.TrimRight(typ, "?") {
	case "int", "long", "short", "byte", "sbyte", "uint", "ulong", "ushort", "Int32", "Int64", "Int16",
		"UInt16", "UInt32", "UInt64", "Byte", "SByte":
		return toInteger, true
	case "decimal", "Decimal":
		return toDecimal, true
	case "double", "float", "Double", "Single":
		return toDouble, true
	case "char", "Char":
		return toChar, true
	case "string", "String", "Guid":
		return toText, true
	case "bool", "Boolean":
		return toBool, true
	case "DateTimeOffset":
		return toDateTimeOffset, true
	case "DateTime":
		return toDateTime, true
	case "DateOnly":
		return toDateOnly, true
	case "TimeOnly":
		return toTimeOnly, true
	case "TimeSpan":
		return castToTimeSpan, true
	case "object", "Object", "dynamic":
		return func(v value) (value, bool) { return v, true }, true
	}
	return nil, false
}

// zeroValue returns the value of default(typ).
func zeroValue(typ string) value {
	if strings.HasSuffix(typ, "?") {
		return nullValue
	}
	switch typ = simpleTypeName(typ); keywordForType(typ) {
	case "bool":
		return boolValue(false)
	case "Guid":
		return textValue(emptyGUID)
	case "DateTimeOffset":
		return withOffset(0, 0)
	case "object", "dynamic", "string", "char":
		return nullValue
	}
	if convert, ok := lookupConversion(typ); ok {
		for _, zero := range []value{intValue(0), {kind: date}} {
			if v, ok := convert(zero); ok {
				return v
			}
		}
	}
	return nullValue
}

const emptyGUID = "00000000-0000-0000-0000-000000000000"

// hasType implements "v is typ". Documents do not record classes, so any object has any class.
func hasType(v value, typ string) bool {
	convert, ok := lookupConversion(typ)
	if !ok {
		isList := strings.HasSuffix(typ, "]") || isCollectionType(typ) && !strings.Contains(typ, "Dictionary")
		return isList && v.kind == list || !isList && v.kind == object
	}
	converted, ok := convert(v)
	sameKind := converted.kind == v.kind || v.isNumber() && converted.isNumber() || v.kind == text && isTimeKind(converted.kind)
	return ok && !v.isNull() && sameKind && equal(converted, v)
}

// toNumber converts v to a number. It also accepts booleans, time spans, enum constants and numeric
// strings.
func toNumber(v value) (value, bool) {
	switch v.kind {
	case smallDecimal, wideDecimal, double:
		return v, true
	case boolean:
		return intValue(v.num), true
	case timeSpan:
		return intValue(v.num), true
	case text:
		if v.hasCode() {
			return intValue(v.num), true
		}
		s := strings.TrimSpace(v.text)
		if s == "" || strings.Trim(s, "0123456789+-.eE") != "" {
			return value{}, false
		}
		return parseLenientNumber(s)
	default:
		return value{}, false
	}
}

func toInteger(v value) (value, bool) {
	n, ok := toNumber(v)
	if !ok {
		return n, false
	}
	n.json = jsondoc.Value{} // It may have a fraction of zero.
	return truncate(n).withType(integerType), true
}

// toRoundedInteger is like toInteger, but rounds to even as the class Convert does.
func toRoundedInteger(v value) (value, bool) {
	n, ok := toNumber(v)
	n.json = jsondoc.Value{}
	return roundToPlaces(n, 0, dec.ToEven).withType(integerType), ok
}

func toDecimal(v value) (value, bool) {
	n, ok := toNumber(v)
	return n.withType(decimalType), ok
}

func toDouble(v value) (value, bool) {
	n, ok := toNumber(v)
	return n.withType(doubleType), ok
}

func toText(v value) (value, bool) {
	if v.kind == text && v.scale != charText {
		return v, true
	}
	return textValue(formatOrEmpty(v, "")), true
}

func toChar(v value) (value, bool) {
	if v.isNumber() {
		return charValue(string(rune(v.int()))), true
	}
	return charValue(formatOrEmpty(v, "")), true
}

func toBool(v value) (value, bool) {
	if v.kind == text {
		isTrue := strings.EqualFold(v.text, "true")
		return boolValue(isTrue), isTrue || strings.EqualFold(v.text, "false")
	}
	return v, v.kind == boolean
}

// cast compiles a cast. A cast to a type without a conversion, such as List<int> or an enum of the
// application, leaves the value unchanged.
func (c *compiler) cast(n *castNode) expr {
	if l, ok := n.value.(*lambdaNode); ok {
		return c.expr(l) // reports an error, since lambdas are only allowed as arguments
	}
	e := c.expr(n.value)
	if _, ok := lookupConversion(n.typ); !ok {
		return e
	}
	return c.convert(n.offset(), n.typ, e)
}

// convert compiles the conversion of e to typ. Null stays null.
func (c *compiler) convert(off int, typ string, e expr) expr {
	convert, ok := lookupConversion(typ)
	if !ok {
		return c.fail(off, "the type '"+typ+"' is not known", "")
	}
	return expr{eval: func(r *run) value {
		v := e.eval(r)
		if v.isNull() {
			return v
		}
		converted, ok := convert(v)
		if !ok {
			return r.fail(off, "%s is not of type %s: %.40q", v.kind, typ, formatOrEmpty(v, ""))
		}
		return converted
	}}
}

// tryConvert compiles TryConvert<T>(e), which yields a missing value if the conversion fails.
func (c *compiler) tryConvert(n *callNode, e expr) expr {
	convert, ok := lookupConversion(n.typ)
	if !ok {
		return c.fail(n.offset(), "TryConvert needs a type", "write TryConvert<double>(value)")
	}
	return expr{eval: func(r *run) value {
		if v := e.eval(r); !v.isNull() {
			if converted, ok := convert(v); ok {
				return converted
			}
		}
		return value{}
	}}
}

// as compiles "value as typ", which is null for a value of another type.
func (c *compiler) as(n *asNode) expr {
	operand := c.expr(n.value).eval
	return c.convert(n.offset(), n.typ, expr{eval: func(r *run) value {
		if v := operand(r); v.isNull() || hasType(v, n.typ) {
			return v
		}
		return nullValue
	}})
}
