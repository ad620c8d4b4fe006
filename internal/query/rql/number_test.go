package rql_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/query/rql"
)

// Each case gives the text of a number, the two results of Int64, and the two results of Float64.
// If a conversion must fail, its value is not compared.
func TestNumberLit_ConvertsToInt64AndFloat64(t *testing.T) {
	wantConversions := func(text string, wantInt int64, wantIsInt bool, wantFloat float64, wantInRange bool) {
		t.Helper()
		n := &rql.NumberLit{Text: text}
		if i, ok := n.Int64(); ok != wantIsInt || ok && i != wantInt {
			t.Errorf("Int64(%s) = %d, %v; want the 2nd and 3rd arguments of wantConversions on this line", text, i, ok)
		}
		if x, ok := n.Float64(); ok != wantInRange || ok && x != wantFloat {
			t.Errorf("Float64(%s) = %g, %v; want the 4th and 5th arguments of wantConversions on this line", text, x, ok)
		}
	}
	wantConversions("500_000", 500000, true, 500000, true)
	wantConversions("-7", -7, true, -7, true)
	wantConversions("1.50", 0, false, 1.5, true)
	wantConversions("2e3", 0, false, 2000, true)
	wantConversions("9223372036854775807", 9223372036854775807, true, 9223372036854775807, true)
	wantConversions("9223372036854775808", 0, false, 9223372036854775808, true)
	wantConversions("1e999", 0, false, 0, false)
}
