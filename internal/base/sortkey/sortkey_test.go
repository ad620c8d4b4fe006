package sortkey_test

import (
	"bytes"
	"cmp"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/sortkey"
)

func TestAppendFloat64_TotalOrder(t *testing.T) {
	ascending := []float64{
		math.Inf(-1), -math.MaxFloat64, -1.5, -1, -math.SmallestNonzeroFloat64, math.Copysign(0, -1),
		0, math.SmallestNonzeroFloat64, 1, 1.5, math.MaxFloat64, math.Inf(1), math.NaN(),
	}
	for i := 1; i < len(ascending); i++ {
		a, b := sortkey.AppendFloat64(nil, ascending[i-1]), sortkey.AppendFloat64(nil, ascending[i])
		if bytes.Compare(a, b) >= 0 {
			t.Errorf("%v does not sort before %v", ascending[i-1], ascending[i])
		}
	}
	for _, bits := range []uint64{0x7FF0000000000001, 0xFFF8000000000000, 0xFFFFFFFFFFFFFFFF} {
		got := sortkey.AppendFloat64(nil, math.Float64frombits(bits))
		if !bytes.Equal(got, sortkey.AppendFloat64(nil, math.NaN())) {
			t.Errorf("NaN with bits %x is encoded differently from math.NaN()", bits)
		}
	}
	if x, _, err := sortkey.DecodeFloat64(sortkey.AppendFloat64(nil, math.NaN())); err != nil || !math.IsNaN(x) {
		t.Errorf("NaN decodes to %v, %v; want NaN and no error", x, err)
	}
}

func TestAppendInt64_OrdersAroundZero(t *testing.T) {
	ascending := []int64{math.MinInt64, -256, -255, -1, 0, 1, 255, 256, math.MaxInt64}
	for i := 1; i < len(ascending); i++ {
		a, b := sortkey.AppendInt64(nil, ascending[i-1]), sortkey.AppendInt64(nil, ascending[i])
		if bytes.Compare(a, b) >= 0 {
			t.Errorf("%v does not sort before %v", ascending[i-1], ascending[i])
		}
	}
}

// The encodings are an on-disk format: stored keys are compared with newly encoded ones.
func TestAppend_BytesNeverChange(t *testing.T) {
	check := func(what string, got []byte, want string) {
		t.Helper()
		if string(got) != want {
			t.Errorf("%s: got %x, want %x", what, got, want)
		}
	}
	check("uint64", sortkey.AppendUint64(nil, 0x0102030405060708), "\x01\x02\x03\x04\x05\x06\x07\x08")
	check("int64", sortkey.AppendInt64(nil, -2), "\x7F\xFF\xFF\xFF\xFF\xFF\xFF\xFE")
	check("float64", sortkey.AppendFloat64(nil, 1.5), "\xBF\xF8\x00\x00\x00\x00\x00\x00")
	check("float64", sortkey.AppendFloat64(nil, -1.5), "\x40\x07\xFF\xFF\xFF\xFF\xFF\xFF")
	check("string", sortkey.AppendString(nil, "a\x00b"), "a\x00\xFFb\x00\x01")
	check("null", sortkey.AppendNull(nil), "\x10")
	check("false", sortkey.AppendBool(nil, false), "\x20")
	check("true", sortkey.AppendBool(nil, true), "\x21")
	check("number", sortkey.AppendKind(nil, sortkey.Number), "\x30")
	check("string", sortkey.AppendKind(nil, sortkey.String), "\x40")
}

// key is a composite key whose parts have fixed types.
type key struct {
	s    string
	i    int64
	data []byte
	f    float64
	u    uint64
	b    bool
}

func (k key) appendTo(dst []byte) []byte {
	dst = sortkey.AppendString(dst, k.s)
	dst = sortkey.AppendInt64(dst, k.i)
	dst = sortkey.AppendString(dst, k.data)
	dst = sortkey.AppendFloat64(dst, k.f)
	dst = sortkey.AppendUint64(dst, k.u)
	return sortkey.AppendBool(dst, k.b)
}

func decodeKey(src []byte) (k key, rest []byte, err error) {
	steps := []func(){
		func() { var s []byte; s, rest, err = sortkey.DecodeString(nil, rest); k.s = string(s) },
		func() { k.i, rest, err = sortkey.DecodeInt64(rest) },
		func() { k.data, rest, err = sortkey.DecodeString(nil, rest) },
		func() { k.f, rest, err = sortkey.DecodeFloat64(rest) },
		func() { k.u, rest, err = sortkey.DecodeUint64(rest) },
		func() { k.b, rest, err = sortkey.DecodeBool(rest) },
	}
	rest = src
	for _, step := range steps {
		if step(); err != nil {
			return key{}, src, err
		}
	}
	return k, rest, nil
}

func (k key) compare(other key) int {
	return cmp.Or(
		strings.Compare(k.s, other.s), cmp.Compare(k.i, other.i), bytes.Compare(k.data, other.data),
		compareFloats(k.f, other.f), cmp.Compare(k.u, other.u), cmp.Compare(boolToInt(k.b), boolToInt(other.b)),
	)
}

// compareFloats implements the order that AppendFloat64 documents.
func compareFloats(a, b float64) int {
	switch {
	case math.IsNaN(a) || math.IsNaN(b):
		return cmp.Compare(boolToInt(math.IsNaN(a)), boolToInt(math.IsNaN(b)))
	case a == b:
		return cmp.Compare(boolToInt(math.Signbit(b)), boolToInt(math.Signbit(a)))
	}
	return cmp.Compare(a, b)
}

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// drawKey draws each part from a small set at least some of the time, so that two keys often tie in
// their first parts. The strings contain the bytes of the escape and the terminator, and are
// prefixes of each other.
func drawKey(t *rapid.T) key {
	text := rapid.SampledFrom([]string{"", "\x00", "\x00\x00", "\x00\x01", "\x00\xFF", "\x01", "a", "a\x00", "a\x00b", "a\x01", "ab", "\xFF"})
	floats := rapid.OneOf(rapid.Float64(), rapid.SampledFrom([]float64{0, math.Copysign(0, -1), 1, -1, math.Inf(1), math.Inf(-1), math.NaN()}))
	return key{
		s:    text.Draw(t, "s"),
		i:    rapid.OneOf(rapid.Int64(), rapid.Int64Range(-2, 2)).Draw(t, "i"),
		data: []byte(text.Draw(t, "data")),
		f:    floats.Draw(t, "f"),
		u:    rapid.OneOf(rapid.Uint64(), rapid.Uint64Range(0, 2)).Draw(t, "u"),
		b:    rapid.Bool().Draw(t, "b"),
	}
}

func TestKeys_SortLikeTheirParts(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawKey(t), drawKey(t)
		if rapid.Bool().Draw(t, "same first two parts") {
			b.s, b.i = a.s, a.i
		}
		got := bytes.Compare(a.appendTo(nil), b.appendTo(nil))
		if want := a.compare(b); got != want {
			t.Fatalf("comparing the encodings of %+v and %+v: got %d, want %d", a, b, got, want)
		}
	})
}

func TestKeys_RoundTripAndRejectTruncation(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		k := drawKey(t)
		src := append(k.appendTo([]byte("before")), "after"...)
		got, rest, err := decodeKey(src[len("before"):])
		if err != nil || string(rest) != "after" || got.compare(k) != 0 {
			t.Fatalf("%+v decodes to %+v, rest %q, error %v; want the same key and the rest \"after\"", k, got, rest, err)
		}
		if _, _, err := decodeKey(k.appendTo(nil)[:rapid.IntRange(0, len(k.appendTo(nil))-1).Draw(t, "cut")]); fault.Of(err) != fault.Corrupt {
			t.Fatalf("decoding a truncated %+v: got error %v, want kind corrupt", k, err)
		}
	})
}

func TestKinds_SortNullBoolNumberStringAndDecode(t *testing.T) {
	ascending := [][]byte{
		sortkey.AppendNull(nil), sortkey.AppendBool(nil, false), sortkey.AppendBool(nil, true),
		sortkey.AppendFloat64(sortkey.AppendKind(nil, sortkey.Number), math.Inf(-1)),
		sortkey.AppendFloat64(sortkey.AppendKind(nil, sortkey.Number), 7),
		sortkey.AppendString(sortkey.AppendKind(nil, sortkey.String), ""),
		sortkey.AppendString(sortkey.AppendKind(nil, sortkey.String), "a"),
	}
	if !slices.IsSortedFunc(ascending, bytes.Compare) {
		t.Errorf("encodings are not in ascending order: %x", ascending)
	}
	rest, err := sortkey.DecodeNull(append(ascending[0], 9))
	if err != nil || string(rest) != "\x09" {
		t.Errorf("DecodeNull = rest %x, error %v; want rest 09", rest, err)
	}
	k, rest, err := sortkey.DecodeKind(ascending[6])
	if err != nil || k != sortkey.String || len(rest) != 3 {
		t.Errorf("DecodeKind = %x, rest %x, error %v; want String and a rest of 3 bytes", k, rest, err)
	}
}

func TestDecode_RejectsInvalidInput(t *testing.T) {
	wantError := func(err error, want string) {
		t.Helper()
		if err == nil || err.Error() != want || fault.Of(err) != fault.Corrupt {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	_, _, err := sortkey.DecodeUint64(make([]byte, 7))
	wantError(err, "sort key, uint64: unexpected end of key")
	_, _, err = sortkey.DecodeInt64(nil)
	wantError(err, "sort key, int64: unexpected end of key")
	_, _, err = sortkey.DecodeFloat64(nil)
	wantError(err, "sort key, float64: unexpected end of key")
	_, _, err = sortkey.DecodeFloat64(bytes.Repeat([]byte{0xFF}, 8))
	wantError(err, "sort key, float64: non-canonical NaN")
	dst, rest, err := sortkey.DecodeString([]byte("d"), []byte("a\x00\xFFb"))
	wantError(err, "sort key, string: unexpected end of key")
	if string(dst) != "d" || len(rest) != 4 {
		t.Errorf("failed DecodeString returned dst %q, rest %q; want both inputs unchanged", dst, rest)
	}
	_, _, err = sortkey.DecodeString(nil, []byte("a\x00"))
	wantError(err, "sort key, string: unexpected end of key")
	_, _, err = sortkey.DecodeString(nil, []byte("a\x00\x02"))
	wantError(err, "sort key, string: a zero byte is neither escaped nor a terminator")
	_, _, err = sortkey.DecodeKind([]byte{0})
	wantError(err, "sort key, kind: unknown marker")
	_, _, err = sortkey.DecodeBool(sortkey.AppendNull(nil))
	wantError(err, "sort key, bool: the marker of another kind")
	_, err = sortkey.DecodeNull(sortkey.AppendBool(nil, true))
	wantError(err, "sort key, null: the marker of another kind")
	_, err = sortkey.DecodeNull(nil)
	wantError(err, "sort key, kind: unexpected end of key")
}

// FuzzDecode checks that the decoders never panic, and accept only the exact output of the
// encoders.
func FuzzDecode(f *testing.F) {
	f.Add(key{s: "a\x00b", i: -1, data: []byte("c"), f: -2.5, u: 3, b: true}.appendTo(nil))
	f.Add([]byte("a\x00\xFF\x00\x01rest"))
	f.Add([]byte{0x10})
	f.Fuzz(func(t *testing.T, src []byte) {
		checkRoundTrip := func(what string, rest []byte, err error, encode func() []byte) {
			var corrupt *sortkey.CorruptError
			if err != nil {
				if !errors.As(err, &corrupt) || len(rest) != len(src) {
					t.Fatalf("decoding %s: got rest %x, error %v; want the whole input and a *CorruptError", what, rest, err)
				}
			} else if again := append(encode(), rest...); !bytes.Equal(again, src) {
				t.Fatalf("%s: %x encodes again as %x", what, src, again)
			}
		}
		u, rest, err := sortkey.DecodeUint64(src)
		checkRoundTrip("uint64", rest, err, func() []byte { return sortkey.AppendUint64(nil, u) })
		i, rest, err := sortkey.DecodeInt64(src)
		checkRoundTrip("int64", rest, err, func() []byte { return sortkey.AppendInt64(nil, i) })
		x, rest, err := sortkey.DecodeFloat64(src)
		checkRoundTrip("float64", rest, err, func() []byte { return sortkey.AppendFloat64(nil, x) })
		s, rest, err := sortkey.DecodeString(nil, src)
		checkRoundTrip("string", rest, err, func() []byte { return sortkey.AppendString(nil, s) })
		b, rest, err := sortkey.DecodeBool(src)
		checkRoundTrip("bool", rest, err, func() []byte { return sortkey.AppendBool(nil, b) })
		rest, err = sortkey.DecodeNull(src)
		checkRoundTrip("null", rest, err, func() []byte { return sortkey.AppendNull(nil) })
		k, rest, err := sortkey.DecodeKind(src)
		checkRoundTrip("kind", rest, err, func() []byte { return sortkey.AppendKind(nil, k) })
	})
}
