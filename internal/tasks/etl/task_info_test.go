package etl_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/tasks/etl"
)

func TestFeedConsumers_GivesEachTransformAUniqueName(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		consumerName := func(key uint64, task, transform string) string {
			n.def.Transforms[0].Name = transform
			return n.runner.FeedConsumers(state.OngoingTask{Key: key, Kind: state.QueueEtlKind, Name: task, Definition: state.MustMarshal(n.def)}, "")[0].Name
		}
		if a, b := consumerName(1, "dw/orders", "main"), consumerName(2, "dw", "orders/main"); a == b {
			t.Errorf("both transforms have the consumer name %s, want different names", a)
		}
	})
}
