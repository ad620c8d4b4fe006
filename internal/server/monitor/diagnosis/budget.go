package diagnosis

import (
	"cmp"
	"slices"

	"github.com/rookerydb/rookery/internal/base/memory"
)

// TopReport says what uses the CPU of a node, and who holds its memory at the end of the profile.
type TopReport struct {
	CPUReport
	Memory BudgetReport
}

// BudgetReport is the form of memory.BudgetStats in responses. Sizes are in bytes.
type BudgetReport struct {
	Kinds           []KindUsage
	Holders         []HolderUsage // the largest holdersMax, largest first
	HolderLimit     int64         // the most that one request or job can hold
	Spilled         int64
	Waiting         int
	Waits, Refusals uint64
}

// KindUsage is the memory of all holders of one kind, and the size of the pool that they use.
type KindUsage struct {
	Kind        string
	Held, Limit int64
}

// HolderUsage is the memory of Count accounts with the same holder, such as the requests to one route.
type HolderUsage struct {
	Kind, Database, Name string
	Count                int
	Held, Awaited        int64
}

// NewBudgetReport summarizes stats.
func NewBudgetReport(stats memory.BudgetStats) BudgetReport {
	r := BudgetReport{
		Holders:     []HolderUsage{},
		HolderLimit: stats.AccountBytesMax,
		Spilled:     stats.SpilledBytes,
		Waiting:     stats.Waiting,
		Waits:       stats.Waits,
		Refusals:    stats.Refusals,
	}
	for kind := range memory.KindCount {
		r.Kinds = append(r.Kinds, KindUsage{kind.String(), stats.HeldBytes[kind], stats.LimitBytes[kind]})
	}
	positions := map[memory.Holder]int{}
	for _, u := range stats.Holders {
		if _, ok := positions[u.Holder]; !ok {
			positions[u.Holder] = len(r.Holders)
			r.Holders = append(r.Holders, HolderUsage{Kind: u.Kind.String(), Database: u.Database, Name: u.Name})
		}
		h := &r.Holders[positions[u.Holder]]
		h.Count++
		h.Held += u.HeldBytes
		h.Awaited += u.WaitingBytes
	}
	slices.SortStableFunc(r.Holders, func(a, b HolderUsage) int { return cmp.Compare(b.Held, a.Held) })
	r.Holders = r.Holders[:min(len(r.Holders), holdersMax)]
	return r
}
