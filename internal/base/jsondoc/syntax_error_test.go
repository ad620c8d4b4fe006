package jsondoc_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

func TestParse_ReportsErrorAndPosition(t *testing.T) {
	wantError := func(text, want string) {
		t.Helper()
		_, err := jsondoc.Parse([]byte(text))
		var syntax *jsondoc.SyntaxError
		if !errors.As(err, &syntax) {
			t.Errorf("Parse(%.80q): got error %v, want %s", text, err, want)
			return
		}
		if got := err.Error(); got != want {
			t.Errorf("Parse(%.80q):\n got %s\nwant %s", text, got, want)
		}
		if got := fault.Of(err); got != fault.Invalid {
			t.Errorf("Parse(%.80q): got kind %v, want invalid", text, got)
		}
		before := text[:syntax.Off]
		if line := strings.Count(before, "\n") + 1; line != syntax.Line {
			t.Errorf("Parse(%.80q): offset %d is in line %d, error says %d", text, syntax.Off, line, syntax.Line)
		}
	}

	// empty input, and text before or after the document
	wantError(``, `line 1, column 1: the text is empty`)
	wantError(" \n ", `line 2, column 2: the text is empty`)
	wantError("\uFEFF{}", `line 1, column 1: the text begins with a byte order mark (save it as UTF-8 without one)`)
	wantError("\xFF\xFE{\x00}\x00", `line 1, column 1: expected a value, found the byte 0xff (send the text in UTF-8, not in UTF-16)`)
	wantError(`{} {}`, `line 1, column 4: expected nothing after the document, found "{" (send one document at a time)`)
	wantError(`1 2`, `line 1, column 3: expected nothing after the document, found "2"`)
	wantError("[1]\n]", `line 2, column 1: expected nothing after the document, found "]" (remove the extra closing bracket)`)
	wantError("{} // done", `line 1, column 4: expected nothing after the document, found "/" (JSON has no comments)`)
	wantError("1\x00", `line 1, column 2: expected nothing after the document, found "\x00"`)
	// values
	wantError(`{"a":}`, `line 1, column 6: expected a value, found "}" (a value is missing before it)`)
	wantError(`[1,,2]`, `line 1, column 4: expected a value, found "," (a value is missing before it)`)
	wantError(`[1,2,]`, `line 1, column 6: expected a value, found "]" (remove the comma before it)`)
	wantError("[1,2,\n ]", `line 2, column 2: expected a value, found "]" (remove the comma before it)`)
	wantError(`['a']`, `line 1, column 2: expected a value, found "'" (strings must be in double quotes)`)
	wantError(`{"a":hello}`, `line 1, column 6: expected a value, found "hello" (strings must be in double quotes)`)
	wantError(`{"a":NaN}`, `line 1, column 6: expected a value, found "NaN" (JSON has no NaN and no Infinity: use null or a string)`)
	wantError(`[Infinity]`, `line 1, column 2: expected a value, found "Infinity" (JSON has no NaN and no Infinity: use null or a string)`)
	wantError(`[-Infinity]`, `line 1, column 2: a minus sign without digits (JSON has no NaN and no Infinity: use null or a string)`)
	wantError(`True`, `line 1, column 1: expected a value, found "True" (write true in lower case)`)
	wantError(`[None]`, `line 1, column 2: expected a value, found "None" (write null)`)
	wantError(`undefined`, `line 1, column 1: expected a value, found "undefined" (write null)`)
	wantError(`[nul]`, `line 1, column 2: expected a value, found "nul" (strings must be in double quotes)`)
	wantError(`tru`, `line 1, column 1: expected a value, found "tru" (strings must be in double quotes)`)
	wantError(`fals`, `line 1, column 1: expected a value, found "fals" (strings must be in double quotes)`)
	wantError(`nulll`, `line 1, column 5: expected nothing after the document, found "l"`)
	wantError("[1, /* two */ 2]", `line 1, column 5: expected a value, found "/" (JSON has no comments)`)
	wantError("# all\n[]", `line 1, column 1: expected a value, found "#" (JSON has no comments)`)
	wantError("[\x01]", `line 1, column 2: expected a value, found "\x01"`)
	wantError(`[`, `line 1, column 2: expected a value, found the end of the text (is the input truncated?)`)
	wantError(`[1,`, `line 1, column 4: expected a value, found the end of the text (is the input truncated?)`)
	wantError(`}`, `line 1, column 1: expected a value, found "}" (a value is missing before it)`)
	// names
	wantError(`{a:1}`, `line 1, column 2: expected a property name in double quotes, found "a" (put the property name in double quotes)`)
	wantError(`{'a':1}`, `line 1, column 2: expected a property name in double quotes, found "'" (put the property name in double quotes)`)
	wantError(`{1:1}`, `line 1, column 2: expected a property name in double quotes, found "1" (put the property name in double quotes)`)
	wantError("{\"a\":1,\n}", `line 2, column 1: expected a property name in double quotes, found "}" (remove the comma before it)`)
	wantError(`{"a":1,,"b":2}`, `line 1, column 8: expected a property name in double quotes, found "," (remove the extra comma)`)
	wantError(`{`, `line 1, column 2: expected a property name in double quotes, found the end of the text (is the input truncated?)`)
	wantError("{\n  // name\n}", `line 2, column 3: expected a property name in double quotes, found "/" (JSON has no comments)`)
	wantError(`{"a" 1}`, `line 1, column 6: expected ":" after the property name, found "1"`)
	wantError(`{"a"=1}`, `line 1, column 5: expected ":" after the property name, found "=" (write a colon instead)`)
	wantError(`{"a"}`, `line 1, column 5: expected ":" after the property name, found "}" (each property needs a value)`)
	wantError("{\n \"name\":1,\n \"x\":2, \"name\":3}", `line 3, column 9: property "name" appears twice in one object`)
	wantError(`{"a":1,"\u0061":2}`, `line 1, column 8: property "a" appears twice in one object`)
	wantError(`{"":1,"":2}`, `line 1, column 7: property "" appears twice in one object`)
	wantError(`{"ü":{"ü":0,"ö":1,"ö":2}}`, `line 1, column 19: property "ö" appears twice in one object`)
	wantError(`{ "\/":1, "b":{"\/":0}, "/":2}`, `line 1, column 25: property "/" appears twice in one object`)
	long := strings.Repeat("ä", 40)
	wantError(`{"`+long+`":1,"`+long+`":2}`, `line 1, column 47: property "`+strings.Repeat("ä", 32)+`..." appears twice in one object`)
	// after values
	wantError(`[1 2]`, `line 1, column 4: expected "," or "]" after the element, found "2" (a comma is missing before it)`)
	wantError(`{"a":1 "b":2}`, `line 1, column 8: expected "," or "}" after the property, found "\"" (a comma is missing before it)`)
	wantError(`{"a":1]`, `line 1, column 7: expected "," or "}" after the property, found "]" (the innermost open bracket is {)`)
	wantError(`[1}`, `line 1, column 3: expected "," or "]" after the element, found "}" (the innermost open bracket is [)`)
	wantError(`{"a":1`, `line 1, column 7: expected "," or "}" after the property, found the end of the text (is the input truncated?)`)
	wantError(`{"a":1;"b":2}`, `line 1, column 7: expected "," or "}" after the property, found ";" (write a comma instead)`)
	wantError(`["a":1]`, `line 1, column 5: expected "," or "]" after the element, found ":" (only objects have names: use { } instead of [ ])`)
	wantError(`["a'b'c" 'd']`, `line 1, column 10: expected "," or "]" after the element, found "'" (strings must be in double quotes)`)
	// numbers
	wantError(`[01]`, `line 1, column 2: number 01 has a leading zero (remove it, or make the number a string)`)
	wantError(`-007.5`, `line 1, column 1: number -007 has a leading zero (remove it, or make the number a string)`)
	wantError(`[1.]`, `line 1, column 2: number 1. ends without digits`)
	wantError(`[1e]`, `line 1, column 2: number 1e ends without digits`)
	wantError(`[1e+]`, `line 1, column 2: number 1e+ ends without digits`)
	wantError(`-`, `line 1, column 1: a minus sign without digits`)
	wantError(`[.5]`, `line 1, column 2: expected a value, found "." (write a zero before the point)`)
	wantError(`[+5]`, `line 1, column 2: expected a value, found "+" (write the number without the plus sign)`)
	wantError(`[0x1F]`, `line 1, column 3: expected "," or "]" after the element, found "x" (numbers are written in decimal digits only)`)
	wantError(`[1_000]`, `line 1, column 3: expected "," or "]" after the element, found "_" (numbers are written in decimal digits only)`)
	wantError(`[1e999]`, `line 1, column 2: number 1e999 is too large for a float64 (make it a string)`)
	wantError(`[0, -1.8e308]`, `line 1, column 5: number -1.8e308 is too large for a float64 (make it a string)`)
	wantError(strings.Repeat("9", 310), `line 1, column 1: number `+strings.Repeat("9", 64)+`... is too large for a float64 (make it a string)`)
	// strings
	wantError(`{"a":"b`, `line 1, column 6: the string that begins here is not closed (close it with a double quote)`)
	wantError(`"a\`, `line 1, column 1: the string that begins here is not closed (close it with a double quote)`)
	wantError("[\"a\nb\"]", `line 1, column 4: unescaped line break in a string (write it as \n, or close the string before it)`)
	wantError("\"a\tb\"", `line 1, column 3: unescaped tab in a string (write it as \t)`)
	wantError("\"a\x00b\"", `line 1, column 3: unescaped control character 0x00 in a string (write it as \u0000)`)
	wantError("\"a\x1fb\"", `line 1, column 3: unescaped control character 0x1f in a string (write it as \u001f)`)
	wantError(`"a\x41"`, `line 1, column 3: invalid escape sequence \x (write \u00 and two hexadecimal digits)`)
	wantError(`"it\'s"`, `line 1, column 4: invalid escape sequence \' (a single quote needs no backslash)`)
	wantError(`"C:\dir"`, `line 1, column 4: invalid escape sequence \d (write a literal backslash as \\)`)
	wantError(`"\u12g4"`, `line 1, column 2: \u is not followed by four hexadecimal digits`)
	wantError(`"\u12`, `line 1, column 2: \u is not followed by four hexadecimal digits`)
	wantError("\"ab\xFFcd\"", `line 1, column 4: invalid UTF-8 byte 0xff (send the text in UTF-8)`)
	wantError("\"\xED\xA0\x80\"", `line 1, column 2: invalid UTF-8 byte 0xed (send the text in UTF-8)`)
	wantError("\"\xC0\x80\"", `line 1, column 2: invalid UTF-8 byte 0xc0 (send the text in UTF-8)`)
	wantError("\"ä\xC3", `line 1, column 3: invalid UTF-8 byte 0xc3 (send the text in UTF-8)`)
	// depth
	wantError(strings.Repeat("[", 129), `line 1, column 129: arrays and objects are nested more than 128 levels deep`)
}

// The objects grow past 128 fields (linearFieldsMax), so both ways of detecting a duplicate are
// tested: by fingerprints and by sorting.
func TestParse_DetectsDuplicateNames(t *testing.T) {
	var b strings.Builder
	for n := range 140 {
		fmt.Fprintf(&b, `"f%d":[],`, n)
		for k := 0; k <= n; k += 7 {
			text := "{" + b.String() + fmt.Sprintf(`"f%d":0}`, k)
			want := fmt.Sprintf(`line 1, column %d: property "f%d" appears twice in one object`, 2+b.Len(), k)
			if _, err := jsondoc.Parse([]byte(text)); err == nil || err.Error() != want {
				t.Fatalf("%d names: got %v, want %s", n+1, err, want)
			}
		}
	}
}

// In a large object, duplicates are found only when the object is closed, by which time the text is
// canonical. The 500 names are written with escapes and white space, so the parser has to convert
// the canonical offset of the first duplicate back to its position in the input.
func TestParse_ReportsFirstDuplicateInLargeObject(t *testing.T) {
	var b strings.Builder
	b.WriteString("{")
	for i := range 500 {
		fmt.Fprintf(&b, "\"f\\u006f\\/\\ud83d\\ude00 %d\" :  %d ,\n", i, i)
	}
	text := b.String() + "\"fo/😀 300\":1, \"fo/😀 7\":1, \"fo/😀 300\":1}"
	_, err := jsondoc.Parse([]byte(text))
	want := `line 501, column 1: property "fo/😀 300" appears twice in one object`
	if err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
	if _, err := jsondoc.Parse([]byte(b.String() + "\"fo/😀 500\":1}")); err != nil {
		t.Errorf("Parse without duplicates: got error %v, want nil", err)
	}
}
