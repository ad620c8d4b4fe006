package replication_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/memory"
)

func TestLargeDocument_WaitsForMemoryOnEachSide(t *testing.T) {
	withGroup(t, 2, func(g *group) {
		t := g.t
		source, receiver := g.replicas[0].db.Memory(), g.replicas[1].db.Memory()
		fill := func(b *memory.Budget) *memory.Account {
			a := b.Open(memory.Holder{})
			a.ForceGrow(a.BytesMax())
			return a
		}
		atSource, atReceiver := fill(source), fill(receiver)
		g.replicas[0].put(t, "small", `{}`)
		g.replicas[0].put(t, "large", `{"t":"`+strings.Repeat("x", 4<<20)+`"}`)
		<-time.After(2 * time.Second)
		if got := source.Stats(); got.Waiting != 1 {
			t.Errorf("the source does not wait: %+v", got)
		}
		atSource.Close()
		<-time.After(2 * time.Second)
		if got := receiver.Stats(); got.Waiting != 1 || got.SpilledBytes < 4<<20 {
			t.Errorf("the receiver does not wait with the batch in a file: %+v", got)
		}
		if got := source.Stats(); len(got.Holders) > 0 || got.SpilledBytes > 0 {
			t.Errorf("the source holds memory while the receiver waits: %+v", got)
		}
		atReceiver.Close()
		<-time.After(2 * time.Second)
		g.wantSame()
	})
}
