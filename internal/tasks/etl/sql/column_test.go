package sql_test

import (
	"math/big"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/tasks/etl/sql"
)

// Each case is a column, a JSON value and the expected text, or "refused" if Append must fail. The
// buffer starts with ">" to check that Append keeps the buffer's content.
func TestColumn_FormatsValuesForItsType(t *testing.T) {
	check := func(c sql.Column, value, want string) {
		t.Helper()
		doc, _ := jsondoc.Parse([]byte(value))
		got, err := c.Append([]byte(">"), doc.Root())
		if err != nil {
			got = []byte(">refused")
		}
		if string(got) != ">"+want {
			t.Errorf("%s: got %s, want >%s", value, got, want)
		}
	}
	integer, decimal, seconds, millis := sql.Column{Kind: sql.Integer}, sql.Column{Kind: sql.Decimal}, sql.Column{Kind: sql.Timestamp}, sql.Column{Kind: sql.Timestamp, FractionDigits: 3}
	check(integer, "12.00", "12")
	check(integer, "1.25E+2", "125")
	check(integer, "125e-1", "refused")
	check(integer, "false", "0")
	check(decimal, "-1.5e-7", "-0.00000015")
	check(decimal, "1.50", "1.50")
	check(decimal, "1e-500", "refused")
	check(sql.Column{}, "1e21", "1e21")
	check(seconds, `"2024-12-31T23:59:59.9999999Z"`, "2024-12-31T23:59:59")
	check(millis, `"2024-12-31T23:00:00.1239-02:00"`, "2025-01-01T01:00:00.123")
	check(millis, `"9999-12-31T23:00:00-02:00"`, "refused")
	for _, text := range []string{"2024-02-29T23:30:00-0500", "2024-02-29T23:30-05:00", "2024-02-29 23:30:00 -05", "2024-03-01 04:30:00.9999999"} {
		check(seconds, `"`+text+`"`, "2024-03-01T04:30:00")
	}
	check(millis, `"10:11:12"`, "refused")
	check(integer, `"5.5"`, "refused")
	check(sql.Column{Kind: sql.ZonedTimestamp}, `"9999-12-31T23:59:59.9999999+01:00"`, "9999-12-31T23:59:59+01:00")
	duration := sql.Column{Kind: sql.Duration, FractionDigits: 6}
	check(duration, `"1.02:03:04"`, "26:03:04")
	check(duration, `"-10675199.02:48:05.4775808"`, "-256204778:48:05.477580")
	check(duration, `"1.5 days"`, "1.5 days")
	check(millis, `"infinity"`, "infinity")
	check(sql.Column{Kind: sql.Date}, `"2024-12-31T23:00:00-02:00"`, "2024-12-31")
}

func FuzzColumn_KeepsNumbers(f *testing.F) {
	for _, seed := range []string{"0", "-0.0e0", "0.001e2", "123456789012345678901234567890.5e-40", "7E+30"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		doc, err := jsondoc.Parse([]byte(text))
		if err != nil || doc.Root().Kind() != jsondoc.Number {
			return
		}
		written, err := sql.Column{Kind: sql.Decimal}.Append(nil, doc.Root())
		if err != nil {
			return
		}
		want, _ := new(big.Rat).SetString(string(doc.Text()))
		if got, ok := new(big.Rat).SetString(string(written)); !ok || got.Cmp(want) != 0 {
			t.Errorf("Append(%s) = %s, want the same numeric value", text, written)
		}
	})
}
