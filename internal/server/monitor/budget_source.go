package monitor

import (
	"maps"
	"slices"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

// budgetSource measures who holds the node's memory. The names of holders are notes instead of labels,
// because their number has no bound.
type budgetSource struct{ budget *memory.Budget }

func (b budgetSource) read(out *metrics.Snapshot) {
	stats := b.budget.Stats()
	var largest [memory.KindCount]string
	byDatabase := map[string]int64{}
	for _, u := range slices.Backward(stats.Holders) {
		largest[u.Kind] = u.Name
		if u.Database != "" {
			byDatabase[u.Database] += u.HeldBytes
		}
	}
	for kind := range memory.KindCount {
		labels := metrics.Labels{kind.String()}
		out.Add(metrics.MemoryHeldBytes, metrics.Series{Labels: labels, Value: float64(stats.HeldBytes[kind]), Note: largest[kind]})
		out.AddValue(metrics.MemoryPoolBytes, labels, float64(stats.LimitBytes[kind]))
	}
	for _, name := range slices.Sorted(maps.Keys(byDatabase)) {
		out.AddValue(metrics.MemoryDatabaseHeldBytes, metrics.Labels{name}, float64(byDatabase[name]))
	}
	out.AddValue(metrics.MemorySpilledBytes, metrics.Labels{}, float64(stats.SpilledBytes))
	out.AddValue(metrics.MemoryWaiting, metrics.Labels{}, float64(stats.Waiting))
	out.AddValue(metrics.MemoryWaitsTotal, metrics.Labels{}, float64(stats.Waits))
	out.AddValue(metrics.MemoryRefusalsTotal, metrics.Labels{}, float64(stats.Refusals))
}
