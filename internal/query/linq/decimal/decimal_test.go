package decimal_test

import (
	"math/big"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/query/linq/decimal"
)

func parse(t testing.TB, s string) decimal.Decimal {
	t.Helper()
	d, ok := decimal.Parse(s)
	if !ok {
		t.Fatalf("failed to parse %s", s)
	}
	return d
}

func TestDecimal_CalculatesLikeDotNet(t *testing.T) {
	operations := map[string]func(a, b decimal.Decimal) (decimal.Decimal, bool){
		"+": decimal.Decimal.Add, "*": decimal.Decimal.Mul, "/": decimal.Decimal.Quo,
		"-": func(a, b decimal.Decimal) (decimal.Decimal, bool) { return a.Add(b.Neg()) },
		"%": func(a, b decimal.Decimal) (decimal.Decimal, bool) { return a.Rem(b), true },
	}
	f := func(text, want string) {
		t.Helper()
		words := strings.Fields(text)
		got := "refused"
		if d, ok := operations[words[1]](parse(t, words[0]), parse(t, words[2])); ok {
			got = d.String()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	f("0.1 + 0.2", "0.3")
	f("0.3 - 0.1", "0.2")
	f("1 - 1", "0")
	f("-1 + 0.5", "-0.5")
	f("12345678901234567.89 + 0.01", "12345678901234567.9")
	f("79228162514264337593543950335 + 0.4", "79228162514264337593543950335")
	f("79228162514264337593543950335 + 0.5", "refused")
	f("19.99 * 1.19", "23.7881")
	f("-1.5 * 0", "0")
	f("1234567890.123456789 * 987654321.987654321", "1219326312467611632.3609205901")
	f("0.0000000000001 * 0.0000000000000001", "refused") // 1e-29, which a float64 can represent
	f("1 / 3", "0.3333333333333333333333333333")
	f("2 / 3", "0.6666666666666666666666666667")
	f("10 / 3", "3.3333333333333333333333333333")
	f("800 / 9", "88.88888888888888888888888889")
	f("1 / 8", "0.125")
	f("100 / 0.0000000000000000000000000001", "refused")
	f("1 / 12345678901234567890123", "refused")
	f("98765432109876543210987 / 12345678901234567890123", "8.000000072900000663390249036")
	f("10.5 % 3", "1.5")
	f("-10.5 % 3", "-1.5")
	f("79228162514264337593543950335 % 0.0000000007", "0")
}

// The expected results are in the order ToEven, AwayFromZero, ToZero, Down, Up.
func TestDecimal_Rounds(t *testing.T) {
	f := func(text string, places int, want ...string) {
		t.Helper()
		for how, want := range want {
			got, _ := parse(t, text).Round(places, decimal.Rounding(how))
			if got.String() != want {
				t.Errorf("%s to %d places, rounding %d: got %s, want %s", text, places, how, got, want)
			}
		}
	}
	f("1.035", 2, "1.04", "1.04", "1.03", "1.03", "1.04")
	f("2.345", 2, "2.34", "2.35", "2.34", "2.34", "2.35")
	f("-2.345", 2, "-2.34", "-2.35", "-2.34", "-2.35", "-2.34")
	f("2.3450000000000000000000001", 2, "2.35", "2.35", "2.34", "2.34", "2.35")
	f("0.4", 0, "0", "0", "0", "0", "1")
	f("2.5", 0, "2", "3", "2", "2", "3")
	f("7", 2, "7", "7", "7", "7", "7")
}

func TestParse_AcceptsRepresentableNumbers(t *testing.T) {
	f := func(text, want string) {
		t.Helper()
		got := "refused"
		if d, ok := decimal.Parse(text); ok {
			got = d.String()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	f("0", "0")
	f("-0.0", "0")
	f("10.50", "10.5")
	f("1e3", "1000")
	f("12.5e-3", "0.0125")
	f("0e999", "0")
	f("1e29", "refused")
	f("1e-30", "refused")
	f("79228162514264337593543950335", "79228162514264337593543950335")
	f("79228162514264337593543950336", "refused")
	f("3.14159265358979323846264338327950288", "3.1415926535897932384626433833")
	f("1000000000000000000000000000000000000000000000000000000000000000", "refused")
	f("0.00000000000000000000000000000000000000000000000000000000000001", "refused")
	f("", "refused")
	f("-", "refused")
	f("1x", "refused")
}

// toRat returns d as a rational number.
func ratOf(d decimal.Decimal) *big.Rat {
	r, _ := new(big.Rat).SetString(d.String())
	return r
}

// Every result is correctly rounded: its error is at most half a unit of its last digit.
func TestDecimal_MatchesRationalNumbers(t *testing.T) {
	number := rapid.Custom(func(t *rapid.T) decimal.Decimal {
		d := decimal.FromParts(rapid.Uint64().Draw(t, "low"), rapid.Uint32().Draw(t, "high"),
			rapid.Uint8Range(0, decimal.ScaleMax).Draw(t, "scale"), rapid.Bool().Draw(t, "negative"))
		d, _ = decimal.Parse(d.String()) // removes trailing zeros
		return d
	})
	rapid.Check(t, func(t *rapid.T) {
		a, b := number.Draw(t, "a"), number.Draw(t, "b")
		x, y := ratOf(a), ratOf(b)
		if got, want := a.Cmp(b), x.Cmp(y); got != want {
			t.Fatalf("Cmp(%s, %s) = %d, want %d", a, b, got, want)
		}
		near := func(sign string, got decimal.Decimal, ok bool, want *big.Rat) {
			if !ok {
				return
			}
			_, _, scale, _ := got.Parts()
			off := new(big.Rat).Sub(ratOf(got), want)
			// A Decimal has room for at least this many fractional digits.
			size := max(0, 28-len(strings.TrimLeft(strings.Split(got.String(), ".")[0], "-0")))
			half := new(big.Rat).SetFrac(big.NewInt(1), new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(size, int(scale)))), nil))
			if off.Abs(off).Add(off, off).Cmp(half) > 0 {
				t.Fatalf("%s %s %s: got %s, want %s", a, sign, b, got, want.FloatString(40))
			}
		}
		sum, ok := a.Add(b)
		near("+", sum, ok, new(big.Rat).Add(x, y))
		product, ok := a.Mul(b)
		near("*", product, ok, new(big.Rat).Mul(x, y))
		if y.Sign() != 0 {
			quotient, ok := a.Quo(b)
			near("/", quotient, ok, new(big.Rat).Quo(x, y))
			if rest := ratOf(a.Rem(b)); new(big.Rat).Abs(rest).Cmp(new(big.Rat).Abs(y)) >= 0 || !new(big.Rat).Quo(new(big.Rat).Sub(x, rest), y).IsInt() {
				t.Fatalf("%s %% %s = %s, want the remainder of the truncated division", a, b, rest.FloatString(28))
			}
		}
	})
}

func BenchmarkDecimal(b *testing.B) {
	x, y := parse(b, "30.000000000000000004"), parse(b, "1.1000000000000001")
	for name, fn := range map[string]func(a, b decimal.Decimal) (decimal.Decimal, bool){
		"add": decimal.Decimal.Add, "mul": decimal.Decimal.Mul, "quo": decimal.Decimal.Quo,
	} {
		b.Run("op="+name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				fn(x, y)
			}
		})
	}
}
