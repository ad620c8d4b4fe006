package playground

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// InterceptProposal is a cluster.Interceptor that limits the commands that visitors cause, whether
// by a route of their own, a query, a script or an import.
func (p *Playground) InterceptProposal(
	ctx context.Context, c *cluster.Cluster, proposal cluster.Proposal, propose cluster.ProposeFunc,
) (cluster.Result, error) {
	switch cmd := proposal.Command.(type) {
	case state.DeleteDatabases:
		cmd.HardDelete = true // The files would otherwise stay, and count toward no limit.
		proposal.Command = cmd
		return propose(ctx, proposal)
	case state.UpdateDatabase:
		return cluster.Result{}, Deny("replacing a database record")
	case state.CreateDatabase, state.PutIndexes, state.PutRecordFields, state.PutCode, values.PutCompareExchange,
		values.DeleteCompareExchange, values.NextIdentities, values.SeedIdentity, values.Transaction:
	default: // the node's own commands
		return propose(ctx, proposal)
	}

	// Each command is checked against the result of the previous one. For the same reason, a visitor
	// who disconnects must not end the wait for that result.
	select {
	case p.proposalSlot <- struct{}{}:
		defer func() { <-p.proposalSlot }()
	case <-ctx.Done():
		return cluster.Result{}, ctx.Err()
	}
	if err := p.checkCounts(c.State(), proposal.Command); err != nil {
		return cluster.Result{}, err
	}
	if err := p.chargeCommand(proposal); err != nil {
		return cluster.Result{}, err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), proposalTimeout)
	defer cancel()
	return propose(ctx, proposal)
}

// checkCounts returns an error if cmd would create too many databases or indexes.
func (p *Playground) checkCounts(st *state.State, cmd state.Command) error {
	switch cmd := cmd.(type) {
	case state.CreateDatabase:
		if _, exists := st.DatabaseID(cmd.Name); !exists && st.DatabaseCount() >= p.limits.DatabasesMax {
			return fault.Errorf(fault.TooLarge,
				"the playground allows %d databases: delete one, or wait for the reset", p.limits.DatabasesMax)
		}
	case state.PutIndexes:
		d, exists := st.Database(cmd.Name)
		if exists && countNames(d.Field("Indexes"), d.Field("AutoIndexes"), cmd.Static, cmd.Automatic) > indexesMax {
			return fault.Errorf(fault.TooLarge, "the playground allows %d indexes in a database: delete one", indexesMax)
		}
	}
	return nil
}

// countNames returns the number of distinct property names in JSON objects, ignoring case.
func countNames(objects ...[]byte) int {
	var names []string
	for _, object := range objects {
		var properties map[string]json.RawMessage
		_ = json.Unmarshal(object, &properties) // An absent object has no names.
		for name := range properties {
			names = append(names, state.Key(name))
		}
	}
	slices.Sort(names)
	return len(slices.Compact(names))
}

// chargeCommand counts proposal against commandBytesMax. The caller must hold p.proposalSlot.
func (p *Playground) chargeCommand(proposal cluster.Proposal) error {
	encoded, err := cluster.AppendProposal(nil, proposal)
	if err != nil {
		return err
	}
	if p.commandBytes.Load()+int64(len(encoded)) > commandBytesMax {
		return fault.Errorf(fault.TooLarge, "the playground allows %d MiB of definitions, compare-exchange values, "+
			"identities and cluster-wide transactions: wait for the reset", commandBytesMax>>20)
	}
	p.commandBytes.Add(int64(len(encoded)))
	return nil
}
