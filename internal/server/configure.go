package server

import (
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// follow lets the localReplica's database do what a newer record says without being opened anew; one that is being opened will do so then.
func (u *localReplica) follow(s *Server, decided *state.State, record *state.Database) {
	code := u.code.Swap(decided.CodeEtag) // of analyzers that all databases have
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

// ringValues wakes the indexes that look at compare-exchange values: some may have changed.
func (u *localReplica) ringValues() {
	select {
	case <-u.settled:
		if u.DB != nil {
			u.DB.Indexes().RingValues()
		}
	default: // indexes look once when they are opened
	}
}

// configure hands the newest record to the open database. It is called after each of the two is there, so that whoever comes second
// does it.
func (u *localReplica) configure(s *Server) {
	select {
	case <-u.settled:
	default:
		return
	}
	u.tell(s)
}

// tell lets the database follow the newest record, if it is open.
func (u *localReplica) tell(s *Server) {
	if u.DB == nil {
		return
	}
	u.configuring.Lock()
	defer u.configuring.Unlock()
	record, store := u.Latest(), u.DB.Store()
	store.SetOrigins(s.cluster.State().ClusterVersion() >= state.DurabilityVersion)
	// A member that cannot be followed was put by another version, or with the record.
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

// revisionPoliciesOf reads the configuration of revisions. While the tasks of a restored database are off, it makes revisions as configured, and removes none.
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
