package cluster

import (
	"slices"
	"sync"

	"github.com/rookerydb/rookery/internal/cluster/state"
)

// guaranteeHistory keeps the states before and after each command that has changed the guarantees of
// a database. A reader of Cluster.State alone would miss a change that is undone soon afterward.
type guaranteeHistory struct {
	mu     sync.Mutex
	states []*state.State // oldest first; at most guaranteeStatesMax
}

func (h *guaranteeHistory) add(states []*state.State) {
	if len(states) == 0 {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.states = append(h.states, states...)
	h.states = slices.Delete(h.states, 0, max(0, len(h.states)-guaranteeStatesMax))
}

// TakeGuaranteeStates returns the states between from and to, oldest first, that immediately precede
// or follow a change to the guarantees of a database. It discards the states up to to, so it supports
// only one caller. Changes that this node has received in a snapshot are not included.
func (c *Cluster) TakeGuaranteeStates(from, to *state.State) (states []*state.State) {
	h := &c.guarantees
	h.mu.Lock()
	defer h.mu.Unlock()
	var later []*state.State
	for _, s := range h.states {
		switch {
		case s.ClusterID != to.ClusterID:
		case s.Index > to.Index:
			later = append(later, s)
		case s.Index > from.Index:
			states = append(states, s)
		}
	}
	h.states = later
	return states
}

// changesGuarantees reports whether a command with these outcomes has changed the guarantees of an
// existing database.
func changesGuarantees(before, after *state.State, outcomes []state.Outcome) bool {
	return slices.ContainsFunc(outcomes, func(o state.Outcome) bool {
		old, existed := before.Database(o.Name)
		d, exists := after.Database(o.Name)
		return existed && exists && !d.SameGuaranteesAs(old)
	})
}
