package clustertx

import (
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// checkSize rejects a transaction whose documents need more memory than a transaction of this
// node's replica may have. After the commit, every replica would have to exceed its limit.
func (s *Service) checkSize(ctx context.Context, cmd *values.Transaction) error {
	record, ok := s.cluster.State().Database(cmd.Name)
	if !ok || len(cmd.Documents) == 0 {
		return nil
	}
	db, err := s.node.Database(ctx, cmd.Name)
	if err != nil {
		return err
	}
	sizeBytes := 0
	for _, write := range cmd.Documents {
		sizeBytes += len(write.Document)
	}
	if isLarge, err := db.MayExceedTxLimit(ctx, documentIDs(cmd.Documents), sizeBytes); err != nil || !isLarge {
		return err
	}
	if err := values.Check(*cmd); err != nil {
		return err
	}
	trial := values.PendingTransaction{Index: s.cluster.State().Index + dryRunIndexOffset, At: s.now(), Documents: cmd.Documents}
	apply, err := newCommand(trial, record)
	if err != nil {
		return err
	}
	err = db.DryRun(ctx, apply)
	if err != nil && fault.Of(err) == fault.TooLarge {
		return fmt.Errorf("the cluster-wide transaction is too large for this node, so nothing was written; "+
			"save fewer documents at a time: %w", err)
	}
	return err
}
