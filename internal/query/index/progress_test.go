package index

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// Progress records of version 1, which have no counts for groups, can still be decoded.
func TestProgress_FirstVersion(t *testing.T) {
	want := &progress{maps: tally{7, 2}, indexedAt: time.Unix(5, 0).UTC(), parts: 3, cursors: []cursor{{collection: "a", written: 4, gone: 1}}}
	text := appendProgress(nil, want)
	first := append([]byte{1}, text[1:3]...)
	first = append(first, text[5:]...) // skip the two bytes of the group counts
	got, err := decodeProgress(first)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(got, want, cmp.AllowUnexported(progress{}, tally{}, cursor{})); diff != "" {
		t.Errorf("(-got +want)\n%s", diff)
	}
}
