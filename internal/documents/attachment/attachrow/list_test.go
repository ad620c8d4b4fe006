package attachrow_test

import (
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/documents/attachment/attachrow"
)

// A leading space keeps a list off the fast path.
func FuzzParseList_AgreesWithJSONParser(f *testing.F) {
	for _, name := range []string{"ä}]", `"\`} {
		list := attachrow.AppendList(nil, []attachrow.Attachment{{Name: "a", ContentType: "a/b", Length: 10}, {Name: name}})
		f.Add(list)
		f.Add(list[:len(list)-1])
		f.Add(slices.Concat(list[:len(list)-2], []byte("1}]")))
	}
	f.Fuzz(func(t *testing.T, list []byte) {
		got, ok := attachrow.ParseList(list)
		want, wantOK := attachrow.ParseList(append([]byte(" "), list...))
		if len(list) > 0 && list[0] == '[' && (ok != wantOK || !slices.Equal(got, want)) {
			t.Errorf("got %v, %v, want %v, %v", got, ok, want, wantOK)
		}
	})
}
