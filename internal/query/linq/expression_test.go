package linq_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/entry/entrytest"
	"github.com/rookerydb/rookery/internal/query/linq"
)

func TestMap_EvaluatesLikeCSharp(t *testing.T) {
	doc := entrytest.Parse(t, `{"S":"Hello World","I":7,"A":[3,1,2],"W":["b","A","a","B"],
		"T":"1.02:03:04.5000000","Z":"2024-01-31T23:30:00-05:00"}`)
	f := func(expr, want string) {
		t.Helper()
		m, err := linq.Compile("from o in docs.O select new { X = " + expr + " }")
		if err != nil {
			t.Error(err)
			return
		}
		got := " X=error"
		entries, err := m.Map(t.Context(), entry.Item{ID: "o/1", Value: doc.Root()}, nil)
		if err == nil {
			got = entrytest.Print(entries[0])
		}
		if got != " X="+want {
			t.Errorf("%s: got %s (%v), want %s", expr, got, err, want)
		}
	}
	f(`o.A.ToLookup(x => x % 2)[1]`, `[3,1]`)
	f(`o.A.ToLookup(x => x % 2)[5]`, `[]`)
	f(`o.A.ToLookup(x => x % 2).ToList()[1]`, `[2]`)
	f(`o.W.ToLookup(x => x.ToLower())["a"]`, `["A","a"]`)
	f(`o.A.ToLookup(x => x % 2).Contains(0)`, `true`)
	f(`o.A.ToDictionary(x => x).Keys.Sum()`, `6`)
	f(`o.A.ToDictionary(x => x).Count`, `3`)
	f(`new Dictionary<int, int> { { 1, 2 } }.Select(p => p.Key + 1)`, `[2]`)
	f(`decimal.Parse("1.234", new CultureInfo("de-DE"))`, `1234`)
	f(`double.Parse("1 234,5", CultureInfo.GetCultureInfo("fr-FR").NumberFormat)`, `1234.5`)
	f(`Convert.ToDecimal("1,5", new System.Globalization.CultureInfo("de"))`, `1.5`)
	f(`decimal.Parse("1,234.5")`, `1234.5`)
	f(`decimal.Parse("($1,000)", NumberStyles.Currency, new CultureInfo("en-US"))`, `-1000`)
	f(`int.Parse("-1,000", NumberStyles.Integer | NumberStyles.AllowThousands)`, `-1000`)
	f(`int.Parse("10", System.Globalization.NumberStyles.HexNumber)`, `16`)
	f(`int.Parse("-1", NumberStyles.None)`, `error`)
	f(`int.Parse("1", new CultureInfo("no such"))`, `error`)
	f(`Convert.ToInt32("0xFFFFFFFF", 16)`, `-1`)
	f(`Convert.ToInt64("FFFFFFFF", 16)`, `4294967295`)
	f(`Convert.ToInt32("10", 3)`, `error`)
	f(`Convert.ToString(255, 16)`, `"ff"`)
	f(`DateTime.ParseExact("2024", new[] { "MM", "yyyy" }, null).Year`, `2024`)
	f(`o.A.TakeWhile((x, i) => i < 2)`, `[3,1]`)
	f(`o.A.SelectMany((x, i) => new[] { i })`, `[0,1,2]`)
	f(`string.Join("-", o.W, 1, 2)`, `"A-a"`)
	f(`o.A.IndexOf(3, 1)`, `-1`)
	f(`o.A.LastIndexOf(2, 1)`, `-1`)
	f(`o.S.IndexOf("o", 5, 2)`, `-1`)
	f(`o.S.LastIndexOf("o", 5)`, `4`)
	f(`o.S.LastIndexOf("O", 6, 3, StringComparison.OrdinalIgnoreCase)`, `4`)
	f(`o.S.LastIndexOf("o", 5, 9)`, `error`)
	f(`(int) "7"[0]`, `55`)
	f(`Convert.ToInt32('7') + int.Parse('7'.ToString())`, `62`)
	f(`o.S[1] - 'a'`, `4`)
	f(`(char) (char.ToUpper(o.S[1]) + 1)`, `"F"`)
	f(`"123".Sum(c => c - '0')`, `6`)
	f(`o.S[0] == 72`, `true`)
	f(`o.I + '-' + o.I`, `"7-7"`)
	f(`1 % '\0'`, `error`)
	f(`o.I as string`, `null`)
	f(`"7" as int?`, `null`)
	f(`o.I as int?`, `7`)
	f(`"a".CompareTo("B")`, `-1`)
	f(`'a'.CompareTo('B') > 0`, `true`)
	f(`string.CompareOrdinal("a", "B") > 0`, `true`)
	f(`string.Compare("a", "B", StringComparison.Ordinal) > 0`, `true`)
	f(`o.W.OrderBy(x => x)`, `["a","A","b","B"]`)
	f(`o.T.ToString("g")`, `"1:2:03:04.5"`)
	f(`TimeSpan.FromMinutes(-30).ToString("g")`, `"-0:30:00"`)
	f(`o.T.ToString("G")`, `"1:02:03:04.5000000"`)
	f(`$"{255:X4} {-1:x} {5:B} {1234.5:E2} {1.234:G2}"`, `"00FF ffffffff 101 1.23E+003 1.2"`)
	f(`$"{o.I,5:D3}|{o.I,-2}|"`, `"  007|7 |"`)
	f(`string.Format("{0,-4}|{1:N1}", new object[] { o.I, 2.5 })`, `"7   |2.5"`)
	f(`string.Format(CultureInfo.InvariantCulture, @"a\{0}", 1)`, `"a\\1"`)
	f(`o.Z.ToString("r")`, `"Thu, 01 Feb 2024 04:30:00 GMT"`)
	f(`o.Z.ToString(@"H\h ss.FFF")`, `"23h 00"`)
	f(`Guid.Empty.ToString("N").Length`, `32`)
	f(`(DateTimeOffset?) o.Z`, `"2024-01-31T23:30:00-05:00"`)
	f(`(DateTime) o.Z`, `"2024-02-01T04:30:00.0000000Z"`)
}
