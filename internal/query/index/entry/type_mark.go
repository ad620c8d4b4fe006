package entry

import (
	"bytes"
	"strconv"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/ticks"
)

// A type mark follows a number that a C# definition has computed, in stored fields and in the rows and
// results of a reduce. It preserves the C# type, which JSON lacks. As an exponent, it changes no value.
const (
	SpanMark     = markPrefix + "0"  // the number is the ticks of a TimeSpan
	FractionMark = markPrefix + "00" // the number is whole, but its type is not an integer type

	markPrefix = "E-00"
)

// MarkStyle says what becomes of a marked number.
type MarkStyle uint8

// The styles.
const (
	PlainNumbers MarkStyle = iota // 36000000000 and 7
	DotNetValues                  // "01:00:00" and 7.0
)

// ReplaceMarks returns JSON text without type marks. It does not modify text, but may return it.
func (style MarkStyle) ReplaceMarks(text []byte) []byte {
	if !bytes.Contains(text, []byte(markPrefix)) {
		return text
	}
	out := make([]byte, 0, len(text))
	inString := false
	for len(text) > 0 {
		size := 1
		switch c := text[0]; {
		case c == '\\':
			size = 2
		case c == '"':
			inString = !inString
		case !inString && (c == '-' || '0' <= c && c <= '9'):
			rest := bytes.TrimLeft(text, "+-.0123456789Ee")
			out, text = style.appendNumber(out, text[:len(text)-len(rest)]), rest
			continue
		}
		out, text = append(out, text[:size]...), text[size:]
	}
	return out
}

func (style MarkStyle) appendNumber(dst, number []byte) []byte {
	digits, isSpan := bytes.CutSuffix(number, []byte(SpanMark))
	digits, hasFraction := bytes.CutSuffix(digits, []byte(FractionMark))
	n, err := strconv.ParseInt(string(digits), 10, 64)
	switch {
	case style == PlainNumbers || err != nil:
	case isSpan:
		return append(ticks.Append(append(dst, '"'), n), '"')
	case hasFraction:
		return append(append(dst, digits...), ".0"...)
	}
	return append(dst, digits...)
}

// ReplaceMarksIn is like ReplaceMarks for a document, which may be nil.
func (style MarkStyle) ReplaceMarksIn(doc jsondoc.Doc) jsondoc.Doc {
	if len(doc) == 0 || !bytes.Contains(doc.Text(), []byte(markPrefix)) {
		return doc
	}
	if replaced, err := jsondoc.Parse(style.ReplaceMarks(doc.Text())); err == nil {
		return replaced
	}
	return doc
}
