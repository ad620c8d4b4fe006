package index

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// Progress records of version 1, which have no counts for groups, can still be decoded.
func TestProgress_DecodesVersion1(t *testing.T) {
	want := &progress{
		maps: attemptCounts{7, 2}, indexedAt: time.Unix(5, 0).UTC(), extensionEtag: 3, cursors: []cursor{{collection: "a", documentEtag: 4, tombstoneEtag: 1}},
	}
	text := appendProgress(nil, want)
	version1 := append([]byte{1}, text[1:3]...)
	version1 = append(version1, text[5:]...) // skip the two bytes of the group counts
	got, err := decodeProgress(version1)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(got, want, cmp.AllowUnexported(progress{}, attemptCounts{}, cursor{})); diff != "" {
		t.Errorf("(-got +want)\n%s", diff)
	}
}

// Earlier releases rebuild an index that has a cursor beyond the last etag of the database.
func TestProgress_StoresBulkBuildAsCursorAheadOfDocuments(t *testing.T) {
	want := &progress{indexedAt: time.Unix(5, 0).UTC(), cursors: []cursor{{collection: "a", documentEtag: 4}}, isBulkBuild: true}
	asEarlierRelease := &progress{indexedAt: want.indexedAt, cursors: []cursor{want.cursors[0], {documentEtag: 1<<63 - 1}}}
	text := appendProgress(nil, want)
	if diff := cmp.Diff(text, appendProgress(nil, asEarlierRelease)); diff != "" {
		t.Errorf("encoding (-got +want)\n%s", diff)
	}
	got, err := decodeProgress(text)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(got, want, cmp.AllowUnexported(progress{}, attemptCounts{}, cursor{})); diff != "" {
		t.Errorf("(-got +want)\n%s", diff)
	}
}
