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

// The result "refused" means that the operation returns false: the result overflows, or is so small
// that 28 decimal places hold fewer of its digits than a float64 would.
// 79228162514264337593543950335 is 2^96 - 1, the largest Decimal.
func TestDecimal_CalculatesLikeDotNet(t *testing.T) {
	operations := map[string]func(a, b decimal.Decimal) (decimal.Decimal, bool){
		"+": decimal.Decimal.Add, "*": decimal.Decimal.Mul, "/": decimal.Decimal.Quo,
		"-": func(a, b decimal.Decimal) (decimal.Decimal, bool) { return a.Add(b.Neg()) },
		"%": func(a, b decimal.Decimal) (decimal.Decimal, bool) { return a.Rem(b), true },
	}
	wantResult := func(text, want string) {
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
	wantResult("0.1 + 0.2", "0.3")
	wantResult("0.3 - 0.1", "0.2")
	wantResult("1 - 1", "0")
	wantResult("-1 + 0.5", "-0.5")
	wantResult("12345678901234567.89 + 0.01", "12345678901234567.9")
	wantResult("79228162514264337593543950335 + 0.4", "79228162514264337593543950335")
	wantResult("79228162514264337593543950335 + 0.5", "refused")
	wantResult("19.99 * 1.19", "23.7881")
	wantResult("-1.5 * 0", "0")
	wantResult("1234567890.123456789 * 987654321.987654321", "1219326312467611632.3609205901")
	// The product 1e-29 has too many decimal places for a Decimal, so the caller must use a
	// float64.
	wantResult("0.0000000000001 * 0.0000000000000001", "refused")
	wantResult("1 / 3", "0.3333333333333333333333333333")
	wantResult("2 / 3", "0.6666666666666666666666666667")
	wantResult("10 / 3", "3.3333333333333333333333333333")
	wantResult("800 / 9", "88.88888888888888888888888889")
	wantResult("1 / 8", "0.125")
	wantResult("100 / 0.0000000000000000000000000001", "refused")
	wantResult("1 / 12345678901234567890123", "refused")
	wantResult("98765432109876543210987 / 12345678901234567890123", "8.000000072900000663390249036")
	wantResult("10.5 % 3", "1.5")
	wantResult("-10.5 % 3", "-1.5")
	wantResult("79228162514264337593543950335 % 0.0000000007", "0")
}

// The expected results are in the order ToEven, AwayFromZero, ToZero, Down, Up.
func TestRound_AppliesEachMode(t *testing.T) {
	wantRoundedByMode := func(text string, places int, want ...string) {
		t.Helper()
		for mode, want := range want {
			got, _ := parse(t, text).Round(places, decimal.Rounding(mode))
			if got.String() != want {
				t.Errorf("%s to %d places, rounding %d: got %s, want %s", text, places, mode, got, want)
			}
		}
	}
	wantRoundedByMode("1.035", 2, "1.04", "1.04", "1.03", "1.03", "1.04")
	wantRoundedByMode("2.345", 2, "2.34", "2.35", "2.34", "2.34", "2.35")
	wantRoundedByMode("-2.345", 2, "-2.34", "-2.35", "-2.34", "-2.35", "-2.34")
	wantRoundedByMode("2.3450000000000000000000001", 2, "2.35", "2.35", "2.34", "2.34", "2.35")
	wantRoundedByMode("0.4", 0, "0", "0", "0", "0", "1")
	wantRoundedByMode("2.5", 0, "2", "3", "2", "2", "3")
	wantRoundedByMode("7", 2, "7", "7", "7", "7", "7")
}

func TestParse_AcceptsOnlyRepresentableNumbers(t *testing.T) {
	wantParsed := func(text, want string) {
		t.Helper()
		got := "refused"
		if d, ok := decimal.Parse(text); ok {
			got = d.String()
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
	wantParsed("0", "0")
	wantParsed("-0.0", "0")
	wantParsed("10.50", "10.5")
	wantParsed("1e3", "1000")
	wantParsed("12.5e-3", "0.0125")
	wantParsed("0e999", "0")
	wantParsed("1e29", "refused")
	wantParsed("1e-30", "refused")
	wantParsed("79228162514264337593543950335", "79228162514264337593543950335")
	wantParsed("79228162514264337593543950336", "refused")
	wantParsed("3.14159265358979323846264338327950288", "3.1415926535897932384626433833")
	wantParsed("1000000000000000000000000000000000000000000000000000000000000000", "refused")
	wantParsed("0.00000000000000000000000000000000000000000000000000000000000001", "refused")
	wantParsed("", "refused")
	wantParsed("-", "refused")
	wantParsed("1x", "refused")
}

// toRat returns d as a rational number.
func toRat(d decimal.Decimal) *big.Rat {
	r, _ := new(big.Rat).SetString(d.String())
	return r
}

// Every operation that succeeds is correctly rounded: its error is at most half a unit of the last
// digit that a Decimal can hold.
func TestDecimal_MatchesRationalNumbers(t *testing.T) {
	number := rapid.Custom(func(t *rapid.T) decimal.Decimal {
		d := decimal.FromParts(rapid.Uint64().Draw(t, "low"), rapid.Uint32().Draw(t, "high"),
			rapid.Uint8Range(0, decimal.ScaleMax).Draw(t, "scale"), rapid.Bool().Draw(t, "negative"))
		d, _ = decimal.Parse(d.String()) // removes trailing zeros
		return d
	})
	rapid.Check(t, func(t *rapid.T) {
		a, b := number.Draw(t, "a"), number.Draw(t, "b")
		x, y := toRat(a), toRat(b)
		if got, want := a.Cmp(b), x.Cmp(y); got != want {
			t.Fatalf("Cmp(%s, %s) = %d, want %d", a, b, got, want)
		}
		wantCorrectlyRounded := func(op string, got decimal.Decimal, ok bool, want *big.Rat) {
			if !ok {
				return
			}
			_, _, scale, _ := got.Parts()
			diff := new(big.Rat).Sub(toRat(got), want)
			// got may have a small scale only because trailing zeros were removed. A Decimal holds
			// at least 28 digits, so the digits that the integer part leaves unused must be correct
			// decimal places.
			minPlaces := max(0, 28-len(strings.TrimLeft(strings.Split(got.String(), ".")[0], "-0")))
			lastDigitUnit := new(big.Rat).SetFrac(big.NewInt(1), new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(minPlaces, int(scale)))), nil))
			if diff.Abs(diff).Add(diff, diff).Cmp(lastDigitUnit) > 0 {
				t.Fatalf("%s %s %s: got %s, want %s", a, op, b, got, want.FloatString(40))
			}
		}
		sum, ok := a.Add(b)
		wantCorrectlyRounded("+", sum, ok, new(big.Rat).Add(x, y))
		product, ok := a.Mul(b)
		wantCorrectlyRounded("*", product, ok, new(big.Rat).Mul(x, y))
		if y.Sign() != 0 {
			quotient, ok := a.Quo(b)
			wantCorrectlyRounded("/", quotient, ok, new(big.Rat).Quo(x, y))
			if remainder := toRat(a.Rem(b)); new(big.Rat).Abs(remainder).Cmp(new(big.Rat).Abs(y)) >= 0 || !new(big.Rat).Quo(new(big.Rat).Sub(x, remainder), y).IsInt() {
				t.Fatalf("%s %% %s = %s, want the remainder of the truncated division", a, b, remainder.FloatString(28))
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
