package feed_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/tasks/feed"
)

func TestReadShortlist_PositionCoversExcludedRows(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 2)
	owner, other, source := g.replicas[0], g.replicas[1], feed.Source{Collection: "Items"}
	c := owner.openCursor(source, "")
	c.position() // does the first scan for a cut, which needs no cause
	owner.put("Items", "a", "b")
	g.sync()
	scanner := feed.NewScanner(owner.DB, source, 0)
	_, err := scanner.Scan(noLimit, func(*feed.Row, bool) {})
	must(t, err)
	c.shortlist = func() feed.Shortlist { return scanner.Shortlist(0, nil) }
	if got := c.consume(noLimit); len(got) > 0 || !c.TakeSkipped() {
		t.Errorf("the owner read %v or skipped nothing, want it to skip all rows", got)
	}
	if got := other.openCursor(source, c.position()).consume(noLimit); len(got) > 0 {
		t.Errorf("the next owner read %v, want no rows", got)
	}
}

func TestScanner_VersionOutsideKnownVectorIsNotOptional(t *testing.T) {
	t.Parallel()
	g := newGroup(t, 3)
	writer, relay, owner := g.replicas[0], g.replicas[1], g.replicas[2]
	writer.put("Items", "relayed", "unsent")
	writer.send(relay, noLimit, false)
	relay.send(owner, 1, true)
	owner.put("Items", "own")
	got := map[string]bool{}
	_, err := feed.NewScanner(owner.DB, feed.Source{Collection: "Items"}, 0).Scan(noLimit, func(row *feed.Row, isOptional bool) {
		got[row.ID] = isOptional
	})
	must(t, err)
	if want := map[string]bool{"relayed": false, "own": true}; !maps.Equal(got, want) {
		t.Errorf("got the optional rows %v, want %v", got, want)
	}
}

func TestScanner_StopsAfterLargeDocuments(t *testing.T) {
	t.Parallel()
	owner := newGroup(t, 1).replicas[0]
	owner.fill(0, 3, strings.Repeat("x", 600<<10))
	scanner := feed.NewScanner(owner.DB, feed.Source{Collection: "Items"}, 0)
	for _, want := range []string{"items/0items/1", "items/2"} {
		got := ""
		more, err := scanner.Scan(noLimit, func(row *feed.Row, _ bool) { got += row.ID })
		must(t, err)
		if wantMore := want != "items/2"; got != want || more != wantMore {
			t.Errorf("Scan visited %q and returned %t, want %q and %t", got, more, want, wantMore)
		}
	}
}
