package native

import (
	"math"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// AppendJSON appends v as JSON, or nothing for undefined. A whole document with an ID needs the engine.
func (m *Machine) AppendJSON(dst []byte, v Value) []byte {
	if v.Kind == Undefined {
		return dst
	}
	return m.appendValue(dst, v, 0)
}

func (m *Machine) appendValue(dst []byte, v Value, depth int) []byte {
	const scalarBytes = 24
	if source, ok := m.Source(v); ok {
		require(v.ref == 0)
		m.requireUnedited(source)
		m.use(len(source.Raw()))
		return source.AppendJSON(dst)
	}
	m.use(scalarBytes)
	isPatch := m.options.EditsMax > 0
	switch v.Kind {
	case Bool:
		return strconv.AppendBool(dst, v.number != 0)
	case Number:
		start := len(dst)
		dst = AppendNumber(dst, v.number)
		require(!isPatch || string(dst[start:]) != "null" && len(dst)-start <= m.options.NumberBytesMax)
		return dst
	case String:
		m.use(len(m.strings[v.ref]))
		return jsondoc.AppendString(dst, m.strings[v.ref])
	case Array:
		return append(m.appendList(append(dst, '['), &m.lists[v.ref], depth), ']')
	case Object:
		return append(m.appendList(append(dst, '{'), &m.lists[v.ref], depth), '}')
	default:
		require(!isPatch || v.Kind == Null)
		return append(dst, "null"...)
	}
}

func (m *Machine) appendList(dst []byte, l *list, depth int) []byte {
	require(depth < printDepthMax)
	start := len(dst)
	for i, v := range l.values {
		if l.names != nil && v.Kind == Undefined && !m.options.UndefinedAsNull && m.options.EditsMax == 0 {
			continue
		}
		if len(dst) > start {
			dst = append(dst, ',')
		}
		if l.names != nil {
			m.use(len(l.names[i]))
			dst = append(jsondoc.AppendString(dst, l.names[i]), ':')
		}
		dst = m.appendValue(dst, v, depth+1)
	}
	return dst
}

// AppendNumber appends f as JSON.stringify does: according to Number::toString in ECMA-262, or as
// null if f is not finite.
func AppendNumber(dst []byte, f float64) []byte {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return append(dst, "null"...)
	}
	if f == 0 {
		return append(dst, '0')
	}
	if abs := math.Abs(f); abs < 1e-6 || abs >= 1e21 {
		dst = strconv.AppendFloat(dst, f, 'e', -1, 64)
		if n := len(dst); n >= 4 && dst[n-4] == 'e' && dst[n-2] == '0' { // Shorten e-07 to e-7.
			dst[n-2] = dst[n-1]
			dst = dst[:n-1]
		}
		return dst
	}
	return strconv.AppendFloat(dst, f, 'f', -1, 64)
}
