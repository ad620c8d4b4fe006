package server

import (
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/resolution"
)

// follow lets the unit's database do what a newer record says without being opened anew; one that is being opened will do so then.
func (u *unit) follow(s *Server, decided *state.State, record *state.Database) {
	code := u.code.Swap(decided.CodeEtag) // of analyzers that all databases have
	upgraded := u.clusterVersion.Swap(int64(decided.ClusterVersion())) != int64(decided.ClusterVersion())
	if old := u.latest.Swap(record); upgraded || old == nil || old.Etag != record.Etag || old.SubscriptionsEtag != record.SubscriptionsEtag || code != decided.CodeEtag {
		u.configure(s)
	}
	u.external.follow(decided, record, s.NodeTag())
	u.ringValues()
}

// ringValues wakes the indexes that look at compare-exchange values: some may have changed.
func (u *unit) ringValues() {
	select {
	case <-u.settled:
		if u.db != nil {
			u.db.Indexes().RingValues()
		}
	default: // indexes look once when they are opened
	}
}

// configure hands the newest record to the open database. It is called after each of the two is there, so that whoever comes second
// does it.
func (u *unit) configure(s *Server) {
	select {
	case <-u.settled:
	default:
		return
	}
	u.tell(s)
}

// tell lets the database follow the newest record, if it is open.
func (u *unit) tell(s *Server) {
	if u.db == nil {
		return
	}
	u.configuring.Lock()
	defer u.configuring.Unlock()
	record, store := u.latest.Load(), u.db.Store()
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
	if err := u.db.Indexes().TakeAnalyzers(s.cluster.State().Code(record, state.Analyzers)); err != nil {
		s.log.Error("failed to apply analyzers", "db", record.Name, "err", err)
	}
	if err := u.db.Indexes().Follow(record.Field("Indexes"), record.Field("AutoIndexes")); err != nil {
		s.log.Error("failed to apply index definitions", "db", record.Name, "err", err)
	}
	u.link(s, record)
	u.feeds.Wake()
	u.jobs.Follow(job.Members(record), record.Subscriptions...)
}
