package cluster

import (
	"iter"

	"github.com/rookerydb/rookery/internal/cluster/raftstore"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/storage"
)

// checkBatchBytes bounds the log entries that Check holds in memory.
const checkBatchBytes = 4 << 20

// Check verifies the cluster data in an environment that no node is using: the Raft log, the
// snapshot of the state, and the compare-exchange values, identities and cluster-wide transactions.
// It yields every problem, and changes nothing. It does not decrypt the values of encrypted
// databases, so it needs no keys. An environment that holds no cluster data has no problems.
func Check(env *storage.Env) iter.Seq[error] {
	return func(yield func(error) bool) {
		if err := checkLog(env); err != nil && !yield(err) {
			return
		}
		valueStore, err := values.Open(env)
		if err != nil {
			yield(err)
			return
		}
		valueStore.Reader(values.Encryption{}).Check()(yield)
	}
}

// checkLog reads the Raft log and its snapshot, and returns the first problem.
func checkLog(env *storage.Env) error {
	store, err := raftstore.Open(env)
	if err != nil {
		return err
	}
	next, _ := store.FirstIndex() // FirstIndex and LastIndex never fail.
	last, _ := store.LastIndex()
	for next <= last {
		entries, err := store.Entries(next, last+1, checkBatchBytes)
		if err != nil {
			return err
		}
		next += uint64(len(entries))
	}
	snapshot, err := store.Snapshot()
	if err != nil || len(snapshot.GetData()) == 0 {
		return err
	}
	_, err = state.DecodeState(snapshot.GetData())
	return err
}
