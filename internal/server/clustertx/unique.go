package clustertx

import (
	"context"
	"errors"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/documents/docstore"
)

// proposeUnlessConstrained commits cmd, unless it puts a document into a collection with a unique
// constraint. Replicas could not reject such a document, because the log has already committed it.
// From state.WritePathVersion on, such a transaction is part of a write set instead.
func (s *Service) proposeUnlessConstrained(ctx context.Context, requestID string, cmd values.Transaction) (cluster.Result, error) {
	for {
		if record, ok := s.cluster.State().Database(cmd.Name); ok {
			cmd.UniqueEtag = record.UniqueEtag
			if err := checkUnconstrained(record, cmd.Documents); err != nil {
				if !s.cluster.HasRequestResult(requestID) {
					return cluster.Result{}, err
				}
				cmd.UniqueEtag = 0 // The log may return the earlier result, but must not apply cmd.
			}
		}
		result, err := s.cluster.Propose(ctx, cluster.Proposal{Command: cmd, RequestID: requestID})
		if !errors.Is(err, values.ErrConstraintsChanged) {
			return result, err
		}
	}
}

func checkUnconstrained(record *state.Database, writes []values.DocumentWrite) error {
	if len(record.UniqueConstraints) == 0 {
		return nil
	}
	for _, w := range writes {
		if w.Document == nil {
			continue
		}
		data, err := jsondoc.Parse(w.Document)
		if err != nil {
			return err
		}
		collection, err := docstore.ReadCollection(w.ID, data)
		if err != nil {
			return err
		}
		if c, ok := record.UniqueConstraintOn(collection); ok {
			return fault.Errorf(fault.Invalid, "a cluster-wide transaction cannot store document %q, because collection %q has "+
				"unique constraint %q: use an ordinary session, or finish the upgrade of the cluster", w.ID, collection, c.Name)
		}
	}
	return nil
}
