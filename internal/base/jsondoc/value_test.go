package jsondoc_test

import (
	"bytes"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/tiertest"
)

// The arguments of check are a name and the expected text of its value, or "" if Field must not
// find the name.
func TestField(t *testing.T) {
	doc := mustParse(t, `{"a":1,"b":{"c":[true,{"d":"e"}]},"a\"b":2,"\ud800":3,"\\":4,"\u0000":5,"한":6,"":7,"nine bytes and more":8}`)
	check := func(name, want string) {
		t.Helper()
		v, ok := doc.Root().Field(name)
		if got := string(v.Raw()); got != want || ok != (want != "") {
			t.Errorf("Field(%q): got %q, %v, want %q", name, got, ok, want)
		}
	}
	check("a", "1")
	check("b", `{"c":[true,{"d":"e"}]}`)
	check(`a"b`, "2")
	check("\xED\xA0\x80", "3")
	check(`\`, "4")
	check("\x00", "5")
	check("한", "6")
	check("", "7")
	check("nine bytes and more", "8")
	// names that are not found: some match only the raw, escaped text, one differs in case, and one
	// is not UTF-8
	check(`a\"b`, "")
	check(`\\`, "")
	check(`\ud800`, "")
	check(`a":1,"b`, "")
	check("A", "")
	check("\xFF", "")
	// nested fields are not found
	check("c", "")
	// an empty object, and values that are not objects, have no fields
	for _, text := range []string{`null`, `"a"`, `["a"]`, `[]`, `{}`, `1`} {
		if v, ok := mustParse(t, text).Root().Field("a"); ok || v.Kind() != jsondoc.Null {
			t.Errorf("Field(a) of %s = %q, want no field", text, v.Raw())
		}
	}
	if _, ok := (jsondoc.Value{}).Field("a"); ok {
		t.Error("Field(a) of the zero Value succeeded, want no field")
	}
}

// The field counts are near the boundaries of the format (see format.go). Field compares the
// fingerprints (one-byte hashes) of 8 names at a time. An object with more than 128 fields has a
// sorted list of its names instead of fingerprints. From 255 fields, the count in its table takes
// five bytes instead of one.
func TestField_FindsEveryFieldAtAnyObjectSize(t *testing.T) {
	for _, n := range []int{1, 7, 8, 9, 64, 127, 128, 129, 130, 254, 255, 256, 257, 1000, 20000} {
		var b strings.Builder
		for i := range n {
			// Multiplying by the prime 7919 shuffles the names.
			fmt.Fprintf(&b, `,"f%d":%d`, i*7919%n, i)
		}
		doc := mustParse(t, "{"+b.String()[1:]+"}")
		if _, err := jsondoc.Check(doc); err != nil {
			t.Fatal(err)
		}
		if spaced := mustParse(t, "  { "+b.String()[1:]+"}"); !bytes.Equal(spaced, doc) {
			t.Fatalf("%d fields: leading white space changes the encoding", n)
		}
		root := doc.Root()
		if root.Len() != n {
			t.Fatalf("got %d fields, want %d", root.Len(), n)
		}
		for i := range n {
			name := fmt.Sprintf("f%d", i*7919%n)
			v, ok := root.Field(name)
			if got, _ := v.Int64(); !ok || got != int64(i) {
				t.Fatalf("%d fields: Field(%q) = %d, %v, want %d", n, name, got, ok, i)
			}
		}
		for _, name := range []string{"", "f", "e", "g", "f-1", "f0x", fmt.Sprint("f", n)} {
			if v, ok := root.Field(name); ok {
				t.Fatalf("%d fields: Field(%q) = %q, want no field", n, name, v.Raw())
			}
		}
	}
}

// Names are scanned eight bytes at a time, so the special character is placed at every position of
// a long name, and at the end of names of every length up to that.
func TestField_FindsNamesWithEscapesAnywhere(t *testing.T) {
	for n := range 40 {
		for _, special := range []string{`"`, `\`, "\x00", "\xED\xA0\x80", "é", "/"} {
			name := strings.Repeat("x", n) + special + strings.Repeat("y", 39-n)
			doc := mustParse(t, `{"x":0,`+string(jsondoc.AppendString(nil, name))+`:1}`)
			if v, ok := doc.Root().Field(name); !ok || string(v.Raw()) != "1" {
				t.Errorf("Field(%q) = %q, %v; want 1, true", name, v.Raw(), ok)
			}
			if got, _ := doc.Root().Entry(1); got.Str() != name {
				t.Errorf("field name = %q, want %q", got.Str(), name)
			}
			short := strings.Repeat("x", n) + special
			doc = mustParse(t, `{"x":0,`+string(jsondoc.AppendString(nil, short))+`:1}`)
			if v, ok := doc.Root().Field(short); !ok || string(v.Raw()) != "1" {
				t.Errorf("Field(%q) = %q, %v; want 1, true", short, v.Raw(), ok)
			}
			if got, _ := doc.Root().Entry(1); got.Str() != short {
				t.Errorf("field name = %q, want %q", got.Str(), short)
			}
		}
	}
}

func TestField_FindsLongNamesInLargeObject(t *testing.T) {
	var b strings.Builder
	long := func(i int) string { return fmt.Sprintf("%c%s", 'a'+i, strings.Repeat("long", 1000+i)) }
	for i := range 26 {
		fmt.Fprintf(&b, `"%s":%d,`, long(i), i)
	}
	for i := range 140 {
		fmt.Fprintf(&b, `"m%d":0,`, i)
	}
	root := mustParse(t, "{"+b.String()+`"zz":0}`).Root()
	for i := range 26 {
		if v, ok := root.Field(long(i)); !ok || string(v.Raw()) != fmt.Sprint(i) {
			t.Errorf("Field(%.5q...) = %q, %v; want the field's position, true", long(i), v.Raw(), ok)
		}
		if _, ok := root.Field(long(i) + "er"); ok {
			t.Errorf("Field(%.5q...er) succeeded, want no field", long(i))
		}
	}
}

func TestField_DoesNotAllocate(t *testing.T) {
	if tiertest.Race {
		t.Skip("the race build does not inline iterators, so they allocate")
	}
	doc := mustParse(t, `{"first":1,"second":{"third":[1,2,3]}}`)
	allocs := testing.AllocsPerRun(100, func() {
		v, _ := doc.Root().Field("second")
		v, _ = v.Field("third")
		for item := range v.Items() {
			if _, ok := item.Int64(); !ok {
				t.Fatal("Int64 failed for an integer element")
			}
		}
		if n, _ := v.At(2).Float64(); n != 3 {
			t.Fatal(n)
		}
	})
	if allocs != 0 {
		t.Errorf("got %v allocations, want 0", allocs)
	}
}

func TestValue_ConvertsNumbers(t *testing.T) {
	check := func(text string, wantInt int64, isInt bool, wantFloat float64) {
		t.Helper()
		v := mustParse(t, text).Root()
		if n, ok := v.Int64(); n != wantInt && isInt || ok != isInt {
			t.Errorf("%s: got int64 %d, %v, want %d, %v", text, n, ok, wantInt, isInt)
		}
		if x, ok := v.Float64(); x != wantFloat || !ok {
			t.Errorf("%s: got float64 %v, %v, want %v", text, x, ok, wantFloat)
		}
	}
	check(`0`, 0, true, 0)
	check(`-0`, 0, true, 0)
	check(`9223372036854775807`, math.MaxInt64, true, 1<<63)
	check(`-9223372036854775808`, math.MinInt64, true, -1<<63)
	check(`9223372036854775808`, 0, false, 1<<63)
	check(`1.0`, 0, false, 1)
	check(`1e2`, 0, false, 100)
	check(`1e-999`, 0, false, 0)
	for _, text := range []string{`"1"`, `null`, `[1]`, `true`} {
		v := mustParse(t, text).Root()
		if _, ok := v.Int64(); ok {
			t.Errorf("Int64() of %s succeeded, want ok = false", text)
		}
		if _, ok := v.Float64(); ok {
			t.Errorf("Float64() of %s succeeded, want ok = false", text)
		}
	}
}

func TestValue_BytesCopiesOnlyEscapedStrings(t *testing.T) {
	doc := mustParse(t, `["plain","with\nescapes \ud800",7]`)
	plain, escaped, number := doc.Root().At(0), doc.Root().At(1), doc.Root().At(2)
	if got := plain.Bytes(nil); &got[0] != &plain.Raw()[1] {
		t.Error("Bytes copied a string without escapes, want it to alias the document")
	}
	buf := make([]byte, 3, 100)
	if got := escaped.Bytes(buf); string(got) != "with\nescapes \xED\xA0\x80" || &got[0] != &buf[0] {
		t.Errorf("Bytes(buf) = %q, want the unescaped string, stored in buf", got)
	}
	if got := number.Bytes(buf); got != nil {
		t.Errorf("Bytes() of a number = %q, want nil", got)
	}
	if got := append(plain.Bytes(nil), "xyz"...); string(doc.Text()[:8]) != `["plain"` {
		t.Errorf("appending to %q overwrote the document: %s", got, doc.Text())
	}
}

func TestValue_ZeroValueIsNull(t *testing.T) {
	for name, v := range map[string]jsondoc.Value{"zero": {}, "root of nil": jsondoc.Doc(nil).Root()} {
		if v.Kind() != jsondoc.Null || !v.IsNull() || v.Len() != 0 || len(v.Raw()) != 0 || v.Str() != "" {
			t.Errorf("%s: got kind %v and text %q, want an empty null value", name, v.Kind(), v.Raw())
		}
		if start, end := v.Span(); start != 0 || end != 0 {
			t.Errorf("%s: Span() = %d, %d; want 0, 0", name, start, end)
		}
	}
	if jsondoc.Doc(nil).Text() != nil {
		t.Error("Text() of a nil Doc is not nil")
	}
}

func TestAt_PanicsOutOfRange(t *testing.T) {
	for _, i := range []int{-1, 2} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("At(%d) of two elements returned, want a panic", i)
				}
			}()
			mustParse(t, `[1,2]`).Root().At(i)
		}()
	}
}

func TestItems_StopsOnBreak(t *testing.T) {
	root := mustParse(t, `{"a":1,"b":2}`).Root()
	for v := range root.Items() {
		if string(v.Raw()) != "1" {
			t.Errorf("first iteration yielded %q, want the first entry (a: 1)", v.Raw())
		}
		break
	}
	for name := range root.Fields() {
		if name != "a" {
			t.Errorf("first iteration yielded %q, want the first entry (a: 1)", name)
		}
		break
	}
}

func TestMember_SelectsDateComponents(t *testing.T) {
	check := func(date, part, want string) {
		t.Helper()
		v, _ := mustParse(t, `"`+date+`"`).Root().Member(part)
		got := string(v.Raw())
		if got != want {
			t.Errorf("%s of %s: got %s, want %s", part, date, got, want)
		}
	}
	const at = "2024-03-08T10:20:30.4567890Z"
	check(at, "Year", "2024")
	check(at, "Month", "3")
	check(at, "Day", "8")
	check(at, "hour", "10")
	check(at, "Minute", "20")
	check(at, "Second", "30")
	check(at, "Millisecond", "456")
	check(at, "DayOfYear", "68")
	check(at, "DayOfWeek", `"Friday"`)
	check(at, "Date", `"2024-03-08T00:00:00.0000000"`)
	check(at, "Ticks", "638454900304567890")
	check("0001-01-01T00:00:00.0000000", "Ticks", "0")
	check("2000-01-01", "Year", "2000")
	check("2000-01-01T01:00:00+02:00", "Year", "1999")
	check("2000-01-01", "Century", "")
	check("2000-13-01", "Month", "")
	check("20000-01-01", "Year", "")
	check("soon", "Year", "")
}

func TestPath(t *testing.T) {
	doc := mustParse(t, `{"@metadata":{"@collection":"Users","a.b":[{"c":1}]}}`)
	check := func(path, want string) {
		t.Helper()
		v, ok := doc.Root().Path(path)
		if got := string(v.Raw()); got != want || ok != (want != "") {
			t.Errorf("Path(%q): got %q, %v, want %q", path, got, ok, want)
		}
	}
	check("@metadata.@collection", `"Users"`)
	check("@metadata.'a.b'", `[{"c":1}]`)
	check("@metadata.'a.b'.c", ``)
	check("@metadata.missing.x", ``)
	check("", string(doc.Text()))
}
