package querytest

import (
	"strings"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// The strings, numbers and timestamps of generated documents, as JSON. Many are nearly equal,
// because such values expose bugs.
var (
	sampleStrings = []string{
		`"a"`, `"A"`, `"b"`, `""`, `"ab"`, `"Ab c"`, `"ä"`, `"Ä"`, `"İ"`, `"i̇"`, `"ß"`, `"Straße"`, `"STRASSE"`, `"漢字"`,
		`"ΟΔΟΣ"`, `"οδος"`, `"ı"`, `"I"`,
		`"🙂"`, `"a\u0000b"`, `"a\u0000"`, `"\ud800"`, `"\u00ff"`,
		`"7"`, `"07"`, `"10"`, `"9"`, `"12.5"`, `"a9"`, `"a10"`, `"a010b"`, `"-1"`, `"1e+21"`, `"true"`, `"null"`,
		`"NULL"`, `"NULL_VALUE"`, `"*"`, `"[]"`, `"{\"a\":1}"`, `"\\\"'"`,
		`"` + strings.Repeat("long ", 60) + `a"`, `"` + strings.Repeat("long ", 60) + `B"`,
		`"` + strings.Repeat("x", 3000) + `"`, `"` + strings.Repeat("x", 3000) + `Y"`,
	}
	sampleNumbers = []string{
		`1`, `0`, `7`, `7.0`, `-1`, `10`, `9`, `12`, `12.5`, `12.50`, `70e-1`, `-0.0`, `0.1`, `0.1000`, `-0.1`, `1e-7`,
		`5e-324`, `1e21`, `1e+21`, `1.5e300`, `-1.5e300`,
		`9007199254740992`, `9007199254740993`, `9007199254740993.0`, `9223372036854775807`, `9223372036854775808`,
		`-9223372036854775808`, `-9223372036854775809`, `18446744073709551615`,
	}
	sampleTimestamps = []string{
		`"2024-03-08T10:00:00"`, `"2024-03-08T10:00:00Z"`, `"2024-03-08T10:00:00.0000000Z"`,
		`"2024-03-08T12:00:00+02:00"`, `"2024-03-08T10:00:00.5"`, `"2024-03-08t10:00:00.50z"`,
		`"2024-03-08"`, `"2024-03-07T23:59:59.9999999Z"`, `"2024-02-30T10:00:00"`, `"2023-12-31T23:30:00-01:00"`,
		`"2024-03-08T00:00:00"`, `"2024-03-07T22:00:00-02:00"`, `"2024-03-08 09:00"`, `"2024-03-09"`, `"2024-03-09T00:00:00Z"`,
		`"0000-01-01T00:00:00+01:00"`, `"9999-12-31T23:59:59.99999999Z"`,
	}
	sampleOtherValues = []string{`null`, `true`, `false`, `[]`, `{}`, `{"a":1}`, `{"A":1}`, `{"a":[1,"b"]}`}
	sampleWords       = []string{
		"fox", "Fox", "the", "of", "heron", "herons", "half-baked", "O'Neil's", "XY-42", "ana@mail.example", "foxes",
		"Ärger", "漢字", "U.S.A.", "7", "2024-03-08T10:00:00", "—", "fo", "ΟΔΟΣ", "οδος", "kır", "KIR",
	}
)

// DrawDocument draws a document. As in real data, each field usually has one type, but is sometimes
// missing or of another type.
func DrawDocument(t *rapid.T) jsondoc.Doc {
	var b strings.Builder
	b.WriteString(`{"@metadata":{"@collection":"` + Collection + `"}`)
	writeField := func(name string, usualValues ...[]string) {
		switch rapid.IntRange(0, 9).Draw(t, name) {
		case 0: // The field is missing.
		case 9:
			b.WriteString(`,"` + name + `":` + drawValue(t, 2))
		default:
			b.WriteString(`,"` + name + `":` + oneOf(t, oneOf(t, usualValues, "kind"), name))
		}
	}
	writeField("Name", sampleStrings)
	writeField("Total", sampleNumbers)
	writeField("At", sampleTimestamps)
	writeField("Any", sampleStrings, sampleNumbers, sampleTimestamps, sampleOtherValues)
	if oneIn(t, 2, "has Notes") {
		b.WriteString(`,"Notes":"` + drawWords(t) + `"`)
	}
	if oneIn(t, 2, "has Tags") {
		b.WriteString(`,"Tags":` + drawArray(t, func() string { return drawValue(t, 1) }))
	}
	if oneIn(t, 2, "has Lines") {
		b.WriteString(`,"Lines":` + drawArray(t, func() string {
			return `{"N":` + oneOf(t, sampleNumbers, "N") + `,"P":` + drawValue(t, 1) + `}`
		}))
	}
	if oneIn(t, 2, "has Box") {
		b.WriteString(`,"Box":{"In":` + drawValue(t, 1) + `}`)
	}
	doc, err := jsondoc.Parse([]byte(b.String() + "}"))
	if err != nil {
		t.Fatalf("BUG: querytest wrote %s: %v", b.String(), err)
	}
	return doc
}

// drawValue draws a value of any type, with arrays and objects nested at most depth levels.
func drawValue(t *rapid.T, depth int) string {
	kinds := [][]string{sampleStrings, sampleNumbers, sampleTimestamps, sampleOtherValues}
	i := rapid.IntRange(0, len(kinds)+1).Draw(t, "kind")
	switch {
	case i < len(kinds):
		return oneOf(t, kinds[i], "value")
	case depth == 0:
		return oneOf(t, sampleNumbers, "value")
	case i == len(kinds):
		return drawArray(t, func() string { return drawValue(t, depth-1) })
	}
	return `{"In":` + drawValue(t, depth-1) + `}`
}

func drawArray(t *rapid.T, item func() string) string {
	items := make([]string, rapid.IntRange(0, 3).Draw(t, "items"))
	for i := range items {
		items[i] = item()
	}
	return "[" + strings.Join(items, ",") + "]"
}

// drawWords draws up to six words, separated by spaces.
func drawWords(t *rapid.T) string {
	return strings.Join(rapid.SliceOfN(rapid.SampledFrom(sampleWords), 0, 6).Draw(t, "words"), " ")
}
