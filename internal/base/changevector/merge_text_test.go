package changevector_test

import (
	"testing"

	"pgregory.net/rapid"

	cv "github.com/rookerydb/rookery/internal/base/changevector"
)

func TestAppendMerged_MatchesMerge(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a, b := drawVector(t, "a"), drawVector(t, "b")
		got, err := cv.AppendMerged([]byte("x"), []byte(a.String()), []byte(b.String()))
		if want := "x" + cv.Merge(a, b).String(); err != nil || string(got) != want {
			t.Fatalf("AppendMerged(%s, %s) = %s, %v; want %s", a, b, got, err, want)
		}
	})
	if _, err := cv.AppendMerged(nil, []byte("A:1"), []byte("B:x")); err == nil {
		t.Error("merged invalid vectors without an error")
	}
}
