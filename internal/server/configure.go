package server

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/validation"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// update passes the cluster state st, and the database's record in it, to a replica whose desired
// state has not changed. If the record, its subscriptions, the server-wide analyzers and sorters,
// or the cluster version have changed, update queues the record to be applied in the background,
// without reopening the database; awaitRecordApplied waits for that. A database that is still being
// opened applies the record once it is open.
//
// The ongoing tasks and the indexes that read compare-exchange values are always notified.
func (r *localReplica) update(s *Server, st *state.State, record *state.Database) {
	oldCodeEtag := r.codeEtag.Swap(st.CodeEtag) // CodeEtag changes with the server-wide analyzers and sorters
	upgraded := r.clusterVersion.Swap(int64(st.ClusterVersion())) != int64(st.ClusterVersion())
	if old := r.SwapLatestRecord(record); upgraded || old == nil || old.Etag != record.Etag ||
		old.SubscriptionsEtag != record.SubscriptionsEtag || oldCodeEtag != st.CodeEtag {
		r.startApplyRecord(s)
	}
	if tasks := r.ongoing.Load(); tasks != nil {
		tasks.Reconcile(st, record)
	}
	r.notifyValuesChanged()
}

// notifyValuesChanged wakes the indexes that read compare-exchange values, because some of the
// values may have changed.
func (r *localReplica) notifyValuesChanged() {
	select {
	case <-r.settled:
		if r.DB != nil {
			r.DB.Indexes().NotifyCompareExchange()
		}
	default: // not open yet; indexes check the values when they are opened
	}
}

// startApplyRecord calls applyRecord in the background, because opening indexes waits for the disk,
// and the reconcile loop serves all databases. Only that loop calls it, after it has stored a new
// record. Records that arrive while an earlier one is being applied share one further call.
//
// It does nothing before the replica has settled, because localReplica.run then applies the record.
func (r *localReplica) startApplyRecord(s *Server) {
	if !r.isSettled() || r.DB == nil || r.applyQueued.Swap(true) {
		return
	}
	applied := make(chan struct{})
	previous := cmp.Or(r.recordApplied.Swap(&applied), &r.ended)
	s.replicaWork.Go(func() {
		defer close(applied)
		<-*previous
		r.applyQueued.Store(false)
		r.applyRecord(s)
	})
}

// awaitRecordApplied waits until the records that have been passed to r.update are in effect,
// unless the database is still being opened.
func (r *localReplica) awaitRecordApplied(ctx context.Context) error {
	applied := r.recordApplied.Load()
	if applied == nil {
		return nil
	}
	select {
	case <-*applied:
		return nil
	default:
	}
	select {
	case <-*applied:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for database %q to apply its record: %w", r.Record.Name, ctx.Err())
	}
}

// applyRecord configures the database, its replication links and its jobs from the latest record.
// It does nothing if the database is not open. Calls must not overlap: localReplica.run makes the
// first ones, and startApplyRecord all later ones.
func (r *localReplica) applyRecord(s *Server) {
	if r.DB == nil {
		return
	}
	record := r.LatestRecord()
	r.DB.Store().Configure(func(cfg *docpolicy.Config) {
		configureWrites(cfg, record, s.cluster.State().ClusterVersion(), s.schemas, s.log)
		cfg.StoresCompactBodies = s.cluster.CanUseVersion(state.WritePathVersion)
	})
	if err := r.DB.Indexes().SetAnalyzers(s.cluster.State().Code(record, state.Analyzers)); err != nil {
		s.log.Error("failed to apply analyzers", "db", record.Name, "err", err)
	}
	settings, _ := s.config.ForDatabase(record.Settings) // databaseOptions logs the error.
	r.DB.SetQueryOptions(database.QueryOptions{
		SearchAnalyzer: settings.Queries.SearchAnalyzer, MemoryBytesMax: settings.Queries.MemoryBytesMax,
	})
	r.DB.Indexes().SetIntegerDivision(settings.Indexing.IntegerDivision)
	r.DB.Indexes().SetPending(s.cluster.State().PendingIndexes(record, s.cluster.Tag()))
	if err := r.DB.Indexes().ApplyDefinitions(record.Field("Indexes"), record.Field("AutoIndexes")); err != nil {
		s.log.Error("failed to apply index definitions", "db", record.Name, "err", err)
	}
	if len(record.Topology.Nodes()) > 1 && !r.DB.Store().Config().HasOtherReplicas {
		// New replicas get the cluster-wide writes of a sole replica only from that replica.
		s.clusterTx.PrepareWrite(context.Background(), r.DB)
	}
	r.updateLinks(s, record)
	r.strict.Update()
	r.constraints.Update()
	r.feedFollower.Wake()
	r.Jobs.Reconcile(record)
}

// configureWrites sets the rules for writes that follow from a record and the cluster version.
//
// An invalid property is only logged. The cluster stores records without validating them (see package
// dbrecord), so such a property may have been stored by another version of the server, or as part of
// a whole record that was not validated before it was proposed.
func configureWrites(cfg *docpolicy.Config, record *state.Database, clusterVersion int, cache *validation.Cache, log *slog.Logger) {
	cfg.StoresOrigins = clusterVersion >= state.DurabilityVersion
	cfg.ReplicatesRetention = clusterVersion >= state.WritePathVersion
	cfg.IsStrict = record.IsStrict()
	cfg.HasArchival = record.ActiveField(state.DataArchivalProperty) != nil
	if policies, err := parseRevisionPolicies(record); err != nil {
		log.Error("failed to apply the revisions configuration", "db", record.Name, "err", err)
	} else {
		cfg.Revisions = policies
	}
	if policy, err := docpolicy.ParseConflictRevisions(record.Field("RevisionsForConflicts")); err != nil {
		log.Error("failed to apply the revisions configuration for conflicts", "db", record.Name, "err", err)
	} else {
		cfg.ConflictRevisions = policy
	}
	if c, err := resolution.Parse(record.Field("ConflictSolverConfig")); err != nil {
		log.Error("failed to apply the configuration of conflict resolution", "db", record.Name, "err", err)
	} else {
		cfg.KeptConflicts = c.KeptConflicts()
	}
	if policy, err := docpolicy.ParseCompression(record.Field("DocumentsCompression")); err != nil {
		log.Error("failed to apply the compression configuration", "db", record.Name, "err", err)
	} else {
		cfg.Compression = policy
	}
	if schemas, err := cache.ParseConfiguration(record.ActiveField(state.SchemaValidationProperty), cfg.Schemas); err != nil {
		log.Error("failed to apply the schemas", "db", record.Name, "err", err)
	} else {
		cfg.Schemas = schemas
	}
}

// parseRevisionPolicies parses the revisions configuration of a record. While a restored database
// keeps its expired data (see state.Database.KeepsExpired), the returned policies create revisions
// as configured, but never purge any.
func parseRevisionPolicies(record *state.Database) (*docpolicy.RevisionConfig, error) {
	policies, err := docpolicy.ParseRevisionConfig(record.Field("Revisions"))
	if err != nil || policies == nil || !record.KeepsExpired() {
		return policies, err
	}
	if policies.Default != nil {
		policies.Default = &docpolicy.Revisions{Disabled: policies.Default.Disabled}
	}
	for name, p := range policies.Collections {
		policies.Collections[name] = docpolicy.Revisions{Disabled: p.Disabled}
	}
	return policies, nil
}
