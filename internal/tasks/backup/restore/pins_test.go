package restore

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

func TestPins_ListWaitsForAnUnresolvedPin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var pins Pins
		first, failed := pins.acquire(), pins.acquire()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if got, err := pins.List(ctx); err == nil {
			t.Errorf("got %v while two restores are choosing their backups, want an error", got)
		}
		time.AfterFunc(time.Second, func() {
			first.resolve("a")
			failed.release()
		})
		if got, err := pins.List(t.Context()); err != nil || !slices.Equal(got, []archive.ID{"a"}) {
			t.Errorf("got %v, %v, want the first backup", got, err)
		}
		first.release()
		if got, err := pins.List(t.Context()); err != nil || len(got) > 0 {
			t.Errorf("got %v, %v after the release, want nothing", got, err)
		}
	})
}
