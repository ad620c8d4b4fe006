package query_test

import (
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// drawJSON draws a JSON value. Its objects have the fields a and b, and also length and toString,
// which are built-in properties in JavaScript. Kinds 0 to 6 are scalars, 7 and 9 are objects, and 8
// is an array. depth decreases by one with each level of nesting. At the level where it reaches 0,
// only kinds up to 7 are drawn, which makes further nesting less likely.
func drawJSON(t *rapid.T, depth int) string {
	kindMax := 9
	if depth == 0 {
		kindMax = 7
	}
	switch rapid.IntRange(0, kindMax).Draw(t, "kind") {
	case 8:
		items := make([]string, rapid.IntRange(0, 3).Draw(t, "items"))
		for i := range items {
			items[i] = drawJSON(t, depth-1)
		}
		return "[" + strings.Join(items, ",") + "]"
	case 7, 9:
		var fields []string
		for _, name := range []string{"a", "b", "length", "toString"} {
			if rapid.Bool().Draw(t, name) {
				fields = append(fields, fmt.Sprintf("%q:%s", name, drawJSON(t, depth-1)))
			}
		}
		return "{" + strings.Join(fields, ",") + "}"
	}
	return rapid.SampledFrom([]string{"null", "true", "0", "1.5", "9007199254740993", `"text"`, `"é\n"`, `""`}).Draw(t, "scalar")
}

// An object of plain fields takes the fast path, and parentheses around each field force the same
// projection through the script engine. Both must give the same text. The fast path copies a
// number's digits, whereas the engine may write it in its shortest form, so the test draws only
// numbers that are already in that form.
func TestSelect_PlainObjectFastPathMatchesEngine(t *testing.T) {
	d := newShopDatabase(t)
	rapid.Check(t, func(rt *rapid.T) {
		d.putText(t, "things/1", `{"a":`+drawJSON(rt, 3)+`,"b":`+drawJSON(rt, 2)+`,"to":"things/1","@metadata":{"@collection":"Things"}}`)
		var plain, parenthesized []string
		for i := range rapid.IntRange(1, 4).Draw(rt, "columns") {
			names := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b", "length", "c"}), 1, 4).Draw(rt, "path")
			path := rapid.SampledFrom([]string{"o", "l"}).Draw(rt, "alias") + "." + strings.Join(names, ".")
			plain = append(plain, fmt.Sprintf("m%d: %s", i, path))
			parenthesized = append(parenthesized, fmt.Sprintf("m%d: (%s)", i, path))
		}
		const from = "from Things as o load o.to as l select "
		got, err := d.queryJSON(t, from+"{ "+strings.Join(plain, ", ")+" }", "")
		if err != nil {
			rt.Fatal(err)
		}
		want, err := d.queryJSON(t, from+"{ "+strings.Join(parenthesized, ", ")+" }", "")
		if err != nil {
			rt.Fatal(err)
		}
		if got[0] != want[0] {
			rt.Fatalf("%s\n   got %s\nengine %s", plain, got[0], want[0])
		}
	})
}
