package changevector_test

import (
	"errors"
	"fmt"
	"sort"
	"strings"
	"testing"

	"pgregory.net/rapid"

	cv "github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/fault"
)

const (
	idA = "0123456789abcdefghijkl"
	idB = "ABCDEFGHIJKLMNOPQRST+/"
)

func TestParse_NormalizesOrderAndSpacing(t *testing.T) {
	check := func(text, want string) {
		t.Helper()
		v, err := cv.Parse(text)
		if err != nil {
			t.Errorf("Parse(%q): %v", text, err)
			return
		}
		if got := v.String(); got != want {
			t.Errorf("Parse(%q): prints %q, want %q", text, got, want)
		}
	}
	check("", "")
	check("  ", "")
	check("A:0-"+idA, "A:0-"+idA)
	check("A:9223372036854775807-"+idA, "A:9223372036854775807-"+idA)
	check("A:007-"+idA, "A:7-"+idA)
	check("RAFT:5-"+idA+", TRXN:6-"+idB, "RAFT:5-"+idA+", TRXN:6-"+idB)
	// Entries in any order and with any spacing are sorted by tag, then by database ID.
	check("B:1-"+idA+",A:2-"+idA, "A:2-"+idA+", B:1-"+idA)
	check(" A:1-"+idB+"  ,  A:2-"+idA+" ", "A:2-"+idA+", A:1-"+idB)
	check("C:3-"+idA+", A:1-"+idA+", B:2-"+idA, "A:1-"+idA+", B:2-"+idA+", C:3-"+idA)
}

func TestParse_ReportsErrorAndOffset(t *testing.T) {
	wantError := func(text string, off int, msg string) {
		t.Helper()
		_, err := cv.Parse(text)
		var syntaxErr *cv.SyntaxError
		if !errors.As(err, &syntaxErr) {
			t.Errorf("Parse(%q) error = %v, want a SyntaxError with an offset inside the text", text, err)
			return
		}
		if syntaxErr.Off != off || syntaxErr.Msg != msg || fault.Of(err) != fault.Invalid {
			t.Errorf("Parse(%q): got %v of kind %v, want byte %d: %s", text, err, fault.Of(err), off, msg)
		}
		if want := fmt.Sprintf("change vector %q, byte %d: %s", text, off, msg); err.Error() != want {
			t.Errorf("Error() = %s, want %s", err, want)
		}
	}
	const noTag = "expected a tag of 1 to 4 capital letters"
	const noEtag = "expected an etag, a number of 0 or more"
	wantError("x", 0, noTag)
	wantError("a:1-"+idA, 0, noTag)
	wantError("ABCDE:1-"+idA, 0, noTag)
	wantError("A", 1, `expected ":" after the tag`)
	wantError("A1:1-"+idA, 1, `expected ":" after the tag`)
	wantError("A:", 2, noEtag)
	wantError("A:x", 2, noEtag)
	wantError("A:-1-"+idA, 2, noEtag)
	wantError("A:9223372036854775808-"+idA, 2, "etag is larger than 9223372036854775807")
	wantError("A:99999999999999999999999-"+idA, 2, "etag is larger than 9223372036854775807")
	wantError("A:1", 3, `expected "-" after the etag`)
	wantError("A:1-", 4, "expected a database id of 22 base64 characters, found 0")
	wantError("A:1-"+idA[1:], 4, "expected a database id of 22 base64 characters, found 21")
	wantError("A:1-"+idA+"x", 4, "expected a database id of 22 base64 characters, found 23")
	wantError("A:1-"+idA[:21]+"=", 4, "expected a database id of 22 base64 characters, found 21")
	wantError("A:1-"+idA+";", 26, `expected "," between entries`)
	wantError("A:1-"+idA+" B:2-"+idA, 27, `expected "," between entries`)
	wantError("A:1-"+idA+",", 27, noTag)
	wantError(","+"A:1-"+idA, 0, noTag)
	wantError("A:1-"+idA+", A:2-"+idA, 28, "duplicate tag and database ID")
	wantError("B:1-"+idA+", A:2-"+idA+", B:2-"+idA, 56, "duplicate tag and database ID")
}

func TestParse_RefusesTooManyEntries(t *testing.T) {
	var b strings.Builder
	for i := range cv.EntriesMax + 1 {
		fmt.Fprintf(&b, "A:1-%022d,", i)
	}
	text := strings.TrimSuffix(b.String(), ",")
	_, err := cv.Parse(text)
	if fault.Of(err) != fault.TooLarge {
		t.Errorf("Parse() of too many entries = %v, want an error of kind TooLarge", err)
	}
	if len(err.Error()) > 300 {
		t.Errorf("the error message has %d bytes, want at most 300", len(err.Error()))
	}
	if _, err := cv.Parse(text[:strings.LastIndex(text, ",")]); err != nil {
		t.Errorf("Parse() of %d entries = %v, want nil", cv.EntriesMax, err)
	}
}

func TestParse_RoundTripsString(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		v := drawVector(t, "v")
		reparsed, err := cv.Parse(v.String())
		if err != nil || reparsed.String() != v.String() || len(reparsed) != len(v) {
			t.Fatalf("Parse(%s) = %s, %v, want the same vector", v, reparsed, err)
		}
	})
}

func FuzzParse(f *testing.F) {
	for _, seed := range []string{"", "A:1-" + idA, "A:1-" + idA + ", RAFT:22-" + idB, "B:1-" + idA + ",A:1-" + idA, "A:-1", "a:1-x", "A:1-" + idA + ","} {
		f.Add(seed)
	}
	f.Add("A:1-" + strings.Repeat("z", cv.DatabaseIDBytes) + ", AB:1-" + idA) // one tag is a prefix of the other
	f.Fuzz(func(t *testing.T, text string) {
		v, err := cv.Parse(text)
		if err != nil {
			var syntaxErr *cv.SyntaxError
			if !errors.As(err, &syntaxErr) || syntaxErr.Off < 0 || syntaxErr.Off > len(text) {
				t.Fatalf("Parse(%q) error = %v, want a SyntaxError with an offset inside the text", text, err)
			}
			return
		}
		sorted := sort.SliceIsSorted(v, func(i, j int) bool {
			return v[i].Tag < v[j].Tag || v[i].Tag == v[j].Tag && v[i].DatabaseID < v[j].DatabaseID
		})
		if !sorted {
			t.Fatalf("Parse(%q): not sorted: %v", text, v)
		}
		reparsed, err := cv.Parse(v.String())
		if err != nil || reparsed.String() != v.String() {
			t.Fatalf("%q prints as %q, which reads as %q (err %v)", text, v, reparsed, err)
		}
		if o := cv.Compare(v, reparsed); o != cv.Equal {
			t.Fatalf("Compare of %q with itself = %v, want equal", text, o)
		}
	})
}
