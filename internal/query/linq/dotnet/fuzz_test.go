package dotnet

import (
	"strconv"
	"testing"
	"time"
)

// No text, layout or culture may cause a panic.
func FuzzLayouts(f *testing.F) {
	f.Add("(1.234,5)", "de-DE", int64(anyStyle))
	f.Add("2024 01.5+01:00", "yyyy ss.FFFK", int64(-1))
	f.Fuzz(func(_ *testing.T, s, layout string, n int64) {
		_, _ = NormalizeNumber(s, "int", NumberStyle(n), layout)
		ParseDate(s, layout)
		var c *Culture
		c.FormatNumber(Number{Text: strconv.FormatInt(n, 10) + "e-3", IsDouble: n%2 == 0}, layout)
		c.FormatDate(time.Time{}, true, layout)
		c.FormatSpan(n, layout)
		Compare(s, layout)
	})
}
