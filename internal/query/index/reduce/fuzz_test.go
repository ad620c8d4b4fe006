package reduce_test

import (
	"bytes"
	"math/big"
	"strconv"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/index/reduce"
)

func TestDecimal_HasCanonicalText(t *testing.T) {
	wantCanonical := func(number, want string) {
		t.Helper()
		if got := reduce.CanonicalDecimal([]byte(number)); got != want {
			t.Errorf("%s: got %s, want %s", number, got, want)
		}
	}
	wantCanonical("0", "0")
	wantCanonical("-0.00", "0")
	wantCanonical("0e99999", "0")
	wantCanonical("1e-99999", "0")
	wantCanonical("12.50", "12.5")
	wantCanonical("1200", "1200")
	wantCanonical("1.2E+3", "1200")
	wantCanonical("-0.001", "-0.001")
	wantCanonical("0.00000012", "1.2e-7")
	wantCanonical("-9223372036854775808", "-9223372036854775808")
	wantCanonical("123456789012345678901234567890", "123456789012345678901234567890")
	wantCanonical("1.7976931348623157e308", "1.7976931348623157e308")
	wantCanonical("5e-324", "5e-324")
	wantCanonical("0.1000000000000000055511151231257827021181583404541015625", "0.1") // more than digitsMax digits
}

// FuzzDecimal checks that the decimal a keeps its value and has one canonical text, and that adding
// and then subtracting b gives a again. Every number must keep its float64 value. A short number,
// which has too few digits to be rounded, must also keep its exact value, unless it underflows to 0.
func FuzzDecimal(f *testing.F) {
	for _, s := range []string{"0", "-1.50", "1e300", "-2.5e-300", "12345678901234567890.125", "999999999999999999", "9223372036854775807"} {
		f.Add(s, "0.1")
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		for _, s := range []string{a, b} {
			if doc, err := jsondoc.Parse([]byte(s)); err != nil || doc.Root().Kind() != jsondoc.Number || len(s) > 500 {
				return
			}
			a, b = strings.TrimSpace(a), strings.TrimSpace(b)
		}
		text := reduce.CanonicalDecimal([]byte(a))
		if again := reduce.CanonicalDecimal([]byte(text)); again != text {
			t.Fatalf("the canonical text of %s is %s, which changes again to %s; want it to be stable", a, text, again)
		}
		want, _ := strconv.ParseFloat(a, 64)
		if got, err := strconv.ParseFloat(text, 64); err != nil || got != want {
			t.Fatalf("the canonical text of %s is %s (error %v), want the same float64 value", a, text, err)
		}
		if x, y := parseRat(a), parseRat(text); len(a) < 20 && want != 0 && x.Cmp(y) != 0 {
			t.Fatalf("the canonical text of %s is %s, want exactly the same value", a, text)
		}
		if got, want := reduce.AddWithCanceledTerm([]byte(a), []byte("0"), []byte(b)), text; got != want {
			t.Fatalf("%s + %s - %s = %s, want the first operand", a, b, b, got)
		}
	})
}

func parseRat(number string) *big.Rat {
	r, ok := new(big.Rat).SetString(number)
	if !ok {
		panic(number)
	}
	return r
}

// FuzzKey checks that a key decodes to a value with the same key.
func FuzzKey(f *testing.F) {
	for _, s := range []string{`null`, `[1.0,"a\u0000b",[],{"x":1}]`, `"é\ud800"`, `-2.50`, `true`} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		doc, err := jsondoc.Parse(text)
		if err != nil {
			return
		}
		key := reduce.EncodeKey(doc.Root())
		got, rest, err := reduce.KeyText(key)
		if err != nil || len(rest) > 0 {
			t.Fatalf("KeyText for %s: rest = %x, error = %v; want neither", text, rest, err)
		}
		again, err := jsondoc.Parse(got)
		if err != nil || !bytes.Equal(reduce.EncodeKey(again.Root()), key) {
			t.Fatalf("the key of %s decodes to %s (error %v), want a value with the same key", text, got, err)
		}
	})
}

// FuzzDecode checks that any stored bytes are decoded or rejected without a panic.
func FuzzDecode(f *testing.F) {
	f.Add([]byte{3, 1, 2, 3, 0, 5, 1})
	f.Add([]byte("\x01\x03abc\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01"))
	f.Fuzz(func(_ *testing.T, b []byte) {
		reduce.DecodeAll(b)
		_, _, _ = reduce.KeyText(b)
	})
}
