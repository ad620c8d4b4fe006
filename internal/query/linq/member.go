package linq

import (
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/linq/dotnet"
)

// memberName is the name of a member as written, and in lowercase, because the members of dates are
// matched case-insensitively.
type memberName struct{ name, lower string }

func newMemberName(name string) memberName { return memberName{name, unicode15.ToLower(name)} }

// member returns the member m of v. A member of a null or missing value is missing, except for
// HasValue, which is false.
func member(v value, m memberName) value {
	if v.isNull() {
		if m.name == "HasValue" {
			return boolValue(false)
		}
		return value{}
	}
	found, ok := value{}, false
	switch v.kind {
	case object:
		if found, ok = v.field(m.name); ok {
			return found
		}
		return objectMember(v, m.name)
	case list:
		return listMember(v, m.name)
	case text:
		if m.name == "Length" {
			return intValue(int64(dotnet.Length(v.text)))
		}
		if d, isDate := parseDate(v.text); isDate {
			found, ok = dateMember(d, m.lower)
		} else if s, isSpan := toTimeSpan(v); isSpan {
			found, ok = spanOrTimeOfDayMember(s, m.lower)
		}
	case date, dateOnly:
		found, ok = dateMember(v, m.lower)
	case timeOnly, timeSpan:
		found, ok = spanOrTimeOfDayMember(v, m.lower)
	case smallDecimal:
		// An integer has the members of a time span, because the sum of time spans is a number of
		// ticks.
		found, ok = spanMember(value{kind: timeSpan, num: v.num}, m.lower)
		ok = ok && v.scale == 0
	default: // other kinds have no members
	}
	switch {
	case ok:
		return found
	case m.name == "Value": // Nullable<T>.Value
		return v
	case m.name == "HasValue":
		return boolValue(true)
	}
	return value{}
}

// objectMember returns the built-in members of an object that has no field of that name: a
// document's Id, and a dictionary's Count, Keys and Values.
func objectMember(v value, name string) value {
	isDocument := v.parts != nil && v.parts.id != ""
	switch {
	case isDocument && (name == "Id" || name == "__document_id"):
		return textValue(v.parts.id)
	case !isDocument && name == "Count":
		return intValue(int64(v.len()))
	case !isDocument && name == "Keys":
		return listValue(dictionaryKeys(v))
	case !isDocument && name == "Values":
		return listValue(dictionaryValues(v))
	}
	return value{}
}

// member is like the function member, but charges the run for a dictionary's Keys and Values. These
// lists are built on each access, so each of their items counts as a loop step.
func (r *run) member(v value, m memberName) value {
	if r.err != nil {
		return value{}
	}
	isList := v.kind == object && (m.name == "Keys" || m.name == "Values")
	if isList && !r.reserve(v.len()*valueBytes) {
		return value{}
	}
	found := member(v, m)
	if isList {
		r.steps += found.len()
		r.step(0) // checks the step limit; 0 is the source offset for its error
	}
	return found
}

// listMember returns a member of a list: its Count or Length or, if the list is a group from a
// grouping, the group's Key.
func listMember(v value, name string) value {
	switch name {
	case "Count", "Length":
		return intValue(int64(v.len()))
	case "Key":
		if v.parts != nil && v.parts.key != nil {
			return *v.parts.key
		}
	}
	return value{}
}

// member compiles a name, or a chain of member accesses.
func (c *compiler) member(n node) expr {
	var chain []*memberNode
	for {
		m, ok := n.(*memberNode)
		if !ok {
			break
		}
		chain = append(chain, m)
		n = m.target
	}
	slices.Reverse(chain)
	base, ok := n.(*nameNode)
	if !ok {
		return compileMemberChain(c.expr(n), chain)
	}
	b, ok := c.lookup(base.name)
	if !ok {
		return c.constant(base, chain)
	}
	for b.members != nil && len(chain) > 0 {
		i := slices.IndexFunc(b.members, func(m binding) bool { return m.name == chain[0].name })
		if i < 0 {
			return c.fail(chain[0].offset(), "'"+base.name+"' has no member '"+chain[0].name+"'", "it has "+listNames(b.members))
		}
		b, chain = b.members[i], chain[1:]
	}
	if b.members != nil {
		return c.materialize(b)
	}
	p := &path{slot: b.slot}
	for _, m := range chain {
		p.members = append(p.members, newMemberName(m.name))
	}
	return expr{eval: p.eval, path: p}
}

// compileMemberChain compiles the member accesses in chain, applied to e.
func compileMemberChain(e expr, chain []*memberNode) expr {
	for _, m := range chain {
		target, name := e.eval, newMemberName(m.name)
		e = expr{eval: func(r *run) value { return r.member(target(r), name) }}
	}
	return e
}

// materialize compiles an expression that builds the value of a virtual object; see binding.
func (c *compiler) materialize(b binding) expr {
	names, evals := make([]string, len(b.members)), make([]eval, len(b.members))
	for i, m := range b.members {
		names[i] = m.name
		if m.members != nil {
			evals[i] = c.materialize(m).eval
			continue
		}
		evals[i] = (&path{slot: m.slot}).eval
	}
	return expr{eval: func(r *run) value {
		return value{kind: object, parts: &parts{names: names, items: evalAll(r, evals)}}
	}}
}

// constant compiles a chain that starts with a name other than a variable. That is either a .NET
// constant or an error.
func (c *compiler) constant(base *nameNode, chain []*memberNode) expr {
	if len(chain) == 0 {
		return c.failUnknownName(base)
	}
	name := keywordForType(base.name) + "." + chain[0].name
	if v, ok := constants[name]; ok {
		return compileMemberChain(expr{eval: func(*run) value { return v }}, chain[1:])
	}
	switch name {
	case "DateTime.Now", "DateTime.UtcNow", "DateTime.Today", "DateTimeOffset.Now", "DateTimeOffset.UtcNow", "SystemTime.UtcNow":
		return c.fail(base.offset(), name+" cannot be used: index definitions must be deterministic", "compare with the time in the query")
	}
	if _, ok := staticFunctions[name]; ok {
		return c.fail(base.offset(), name+" is a function", "call it: "+name+"(…)")
	}
	return c.failUnknownName(base)
}

func (c *compiler) failUnknownName(n *nameNode) expr {
	return c.fail(n.offset(), "the name '"+n.name+"' is not known here", "in scope: "+listNames(c.scope))
}

// listNames lists the names of bindings for an error message.
func listNames(bindings []binding) string {
	var names []string
	for _, b := range bindings {
		if b.name != "" && !slices.Contains(names, b.name) {
			names = append(names, b.name)
		}
	}
	if len(names) == 0 {
		return "no names"
	}
	return strings.Join(names, ", ")
}

// constants holds the supported constants of .NET types. An enum constant is represented by a
// string that the functions recognize, or by null if it selects the default behavior.
var constants = withEnums(map[string]value{
	"string.Empty": textValue(""), "Guid.Empty": textValue(emptyGUID), "Environment.NewLine": textValue("\n"),
	"DateTimeOffset.MinValue": withOffset(0, 0), "DateTimeOffset.MaxValue": withOffset(dateTicksMax, 0),
	"DateTimeOffset.UnixEpoch": withOffset(unixEpochSeconds*ticksPerSecond, 0),
	"int.MaxValue":             intValue(1<<31 - 1), "int.MinValue": intValue(-1 << 31),
	"long.MaxValue": intValue(1<<63 - 1), "long.MinValue": intValue(-1 << 63),
	"short.MaxValue": intValue(1<<15 - 1), "short.MinValue": intValue(-1 << 15), "byte.MaxValue": intValue(1<<8 - 1),
	"byte.MinValue":   intValue(0),
	"double.MaxValue": doubleValue(math.MaxFloat64), "double.MinValue": doubleValue(-math.MaxFloat64),
	"double.Epsilon": doubleValue(math.SmallestNonzeroFloat64),
	"float.MaxValue": doubleValue(math.MaxFloat32), "float.MinValue": doubleValue(-math.MaxFloat32),
	"DateTime.MinValue": {kind: date}, "DateTime.MaxValue": {kind: date, num: dateTicksMax},
	"DateTime.UnixEpoch": {kind: date, num: unixEpochSeconds * ticksPerSecond, scale: zoneUTC},
	"DateOnly.MinValue":  {kind: dateOnly}, "DateOnly.MaxValue": {kind: dateOnly, num: dateTicksMax - dateTicksMax%ticksPerDay},
	"TimeOnly.MinValue": {kind: timeOnly}, "TimeOnly.MaxValue": {kind: timeOnly, num: ticksPerDay - 1},
	"TimeSpan.Zero": {kind: timeSpan}, "TimeSpan.MinValue": {kind: timeSpan, num: math.MinInt64},
	"TimeSpan.MaxValue":    {kind: timeSpan, num: math.MaxInt64},
	"TimeSpan.TicksPerDay": intValue(ticksPerDay), "TimeSpan.TicksPerHour": intValue(ticksPerHour),
	"TimeSpan.TicksPerMinute": intValue(ticksPerMinute),
	"TimeSpan.TicksPerSecond": intValue(ticksPerSecond), "TimeSpan.TicksPerMillisecond": intValue(ticksPerSecond / 1000),
	"Math.PI": doubleValue(math.Pi), "Math.E": doubleValue(math.E),
	"decimal.Zero": decimalValue(0, 0), "decimal.One": decimalValue(1, 0), "decimal.MinusOne": decimalValue(-1, 0),
	"decimal.MaxValue": parseNumber("79228162514264337593543950335"), "decimal.MinValue": parseNumber("-79228162514264337593543950335"),
	"MidpointRounding.ToEven": textValue("ToEven"), "MidpointRounding.AwayFromZero": textValue("AwayFromZero"),
	"MidpointRounding.ToZero":             textValue("ToZero"),
	"MidpointRounding.ToNegativeInfinity": textValue("ToNegativeInfinity"),
	"MidpointRounding.ToPositiveInfinity": textValue("ToPositiveInfinity"),

	"StringSplitOptions.None": nullValue, "StringSplitOptions.RemoveEmptyEntries": textValue("RemoveEmptyEntries"),
	"StringSplitOptions.TrimEntries": textValue("TrimEntries"),
	"StringComparison.Ordinal":       {kind: null, num: ordinalComparison}, "StringComparison.InvariantCulture": nullValue,
	"StringComparison.CurrentCulture":             nullValue,
	"StringComparison.OrdinalIgnoreCase":          {kind: text, text: "IgnoreCase", num: ordinalComparison},
	"StringComparison.InvariantCultureIgnoreCase": textValue("IgnoreCase"),
	"StringComparison.CurrentCultureIgnoreCase":   textValue("IgnoreCase"),

	"Encoding.UTF8": textValue("UTF8"), "CultureInfo.InvariantCulture": nullValue,
	"NumberFormatInfo.InvariantInfo": nullValue, "DateTimeFormatInfo.InvariantInfo": nullValue,

	"CultureInfo.CurrentCulture": nullValue, "DateTimeStyles.None": nullValue, "DateTimeStyles.RoundtripKind": nullValue,
	"RegexOptions.None": intValue(0), "RegexOptions.IgnoreCase": intValue(1), "RegexOptions.Multiline": intValue(2),
	"RegexOptions.Compiled": intValue(8), "RegexOptions.Singleline": intValue(16), "RegexOptions.CultureInvariant": intValue(512),

	"FieldIndexing.Analyzed": textValue("Search"), "FieldIndexing.NotAnalyzed": textValue("Exact"),
	"FieldStorage.Yes": textValue("Yes"), "FieldStorage.No": textValue("No"),
	"FieldIndexing.No": textValue("No"), "FieldIndexing.Search": textValue("Search"), "FieldIndexing.Exact": textValue("Exact"),
	"FieldIndexing.Highlighting": textValue("Highlighting"), "FieldIndexing.Default": textValue("Default"),
	"FieldTermVector.No": textValue("No"), "FieldTermVector.Yes": textValue("Yes"),
	"FieldTermVector.WithPositions": textValue("WithPositions"), "FieldTermVector.WithOffsets": textValue("WithOffsets"),
	"FieldTermVector.WithPositionsAndOffsets": textValue("WithPositionsAndOffsets"),
})

// charAt returns the character at index i of s, counted in UTF-16 code units, or a missing value if
// i is out of range.
func charAt(s string, i int64) value {
	if i < 0 || i >= int64(len(s)) {
		return value{}
	}
	s = s[dotnet.ByteOffset(s, int(i)):]
	if s == "" {
		return value{}
	}
	_, size := utf8.DecodeRuneInString(s)
	return charValue(s[:size])
}
