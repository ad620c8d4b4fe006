package server

import (
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// update passes a newer record to the replica, which applies it without reopening the database. A
// database that is still being opened applies the record once it is open.
func (u *localReplica) follow(s *Server, decided *state.State, record *state.Database) {
	code := u.code.Swap(decided.CodeEtag) // tracks the analyzers that all databases share
	upgraded := u.clusterVersion.Swap(int64(decided.ClusterVersion())) != int64(decided.ClusterVersion())
	if old := u.SwapLatest(record); upgraded || old == nil || old.Etag != record.Etag ||
		old.SubscriptionsEtag != record.SubscriptionsEtag || code != decided.CodeEtag {
		u.configure(s)
	}
	if tasks := u.ongoing.Load(); tasks != nil {
		tasks.Follow(decided, record)
	}
	u.ringValues()
}

// notifyValuesChanged wakes the indexes that read compare-exchange values, because some of the
// values may have changed.
func (u *localReplica) ringValues() {
	select {
	case <-u.settled:
		if u.DB != nil {
			u.DB.Indexes().RingValues()
		}
	default: // not open yet; indexes check the values when they are opened
	}
}

// applyRecordIfSettled calls applyRecord, unless the database is still being opened. It is called
// both after a new record is stored and after the replica has settled. The two events can race, and
// whichever comes second applies the record.
func (u *localReplica) configure(s *Server) {
	select {
	case <-u.settled:
	default:
		return
	}
	u.tell(s)
}

// applyRecord configures the database, its replication links and its jobs from the latest record.
// It does nothing if the database is not open.
func (u *localReplica) tell(s *Server) {
	if u.DB == nil {
		return
	}
	u.configuring.Lock()
	defer u.configuring.Unlock()
	record, store := u.Latest(), u.DB.Store()
	store.SetOrigins(s.cluster.State().ClusterVersion() >= state.DurabilityVersion)
	// Invalid properties are only logged. They were stored by another version of the server, or as
	// part of a whole record.
	if policies, err := revisionPoliciesOf(record); err != nil {
		s.log.Error("failed to apply the revisions configuration", "db", record.Name, "err", err)
	} else {
		store.SetRevisionPolicies(policies)
	}
	if policy, err := docstore.ParseConflictPolicy(record.Field("RevisionsForConflicts")); err != nil {
		s.log.Error("failed to apply the revisions configuration for conflicts", "db", record.Name, "err", err)
	} else {
		store.SetConflictPolicy(policy)
	}
	if c, err := resolution.Parse(record.Field("ConflictSolverConfig")); err != nil {
		s.log.Error("failed to apply the configuration of conflict resolution", "db", record.Name, "err", err)
	} else {
		store.SetKeptConflicts(c.Kept())
	}
	if policy, err := docstore.ParseCompressionPolicy(record.Field("DocumentsCompression")); err != nil {
		s.log.Error("failed to apply the compression configuration", "db", record.Name, "err", err)
	} else {
		store.SetCompressionPolicy(policy)
	}
	if err := u.DB.Indexes().TakeAnalyzers(s.cluster.State().Code(record, state.Analyzers)); err != nil {
		s.log.Error("failed to apply analyzers", "db", record.Name, "err", err)
	}
	if err := u.DB.Indexes().Follow(record.Field("Indexes"), record.Field("AutoIndexes")); err != nil {
		s.log.Error("failed to apply index definitions", "db", record.Name, "err", err)
	}
	u.link(s, record)
	u.feeds.Wake()
	u.Jobs.Follow(record)
}

// revisionPoliciesOf parses the revisions configuration of a record. While the tasks of a restored
// database are off, the returned policies create revisions as configured, but never purge any.
func revisionPoliciesOf(record *state.Database) (*docstore.RevisionPolicies, error) {
	all, err := docstore.ParseRevisionPolicies(record.Field("Revisions"))
	if err != nil || all == nil || !record.KeepsExpired() {
		return all, err
	}
	if all.Default != nil {
		all.Default = &docstore.RevisionPolicy{Disabled: all.Default.Disabled}
	}
	for name, p := range all.Collections {
		all.Collections[name] = docstore.RevisionPolicy{Disabled: p.Disabled}
	}
	return all, nil
}
