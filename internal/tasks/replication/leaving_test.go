package replication_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/storage"
)

// A copy that has left gets no more changes. If what it lacks became settled, it would be taken for one that was away too long, and could never hand over.
func TestSet_SettlesNothingThatALeavingCopyLacks(t *testing.T) {
	inBubble(t, 2, func(g *group) {
		t := g.t
		a, b := g.copies[0], g.copies[1]
		b.put(t, "docs/1", `{}`)
		g.wantSame()
		a.set.Follow(nil)
		b.put(t, "docs/2", `{}`)
		g.wantSame()
		var settled, known changevector.Vector
		must(t, a.db.View(func(tx *storage.ReadTx) (err error) { settled, err = a.db.Store().Settled(tx); return err }))
		must(t, b.db.View(func(tx *storage.ReadTx) (err error) { known, err = b.db.Store().Known(tx); return err }))
		if least := changevector.Least(settled, known); changevector.Compare(least, settled) != changevector.Equal {
			t.Errorf("%s is settled, and the leaving copy only knows %s", settled, known)
		}
	})
}
