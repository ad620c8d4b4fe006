package render

import (
	"strconv"

	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// CompareExchange appends a compare-exchange value. Its property Index is the Raft log index of its
// last write. If value.Value is nil, the key does not exist, and Index is -1. clusterTxID is the
// result of ClusterTransactionID. It flushes the response if it is full.
func CompareExchange(r *web.Response, value values.CompareExchange, clusterTxID string) error {
	r.Str(`{"Key":`)
	r.Quote(value.Key)
	if value.Value == nil {
		r.Str(`,"Index":-1,"ChangeVector":null,"Value":null}`)
		return r.FlushIfFull()
	}
	r.IntField(`,"Index":`, int64(value.Index))
	r.Str(`,"ChangeVector":`)
	r.Quote(docstore.ClusterTxTag + ":" + strconv.FormatUint(value.Index, 10) + "-" + clusterTxID)
	r.Str(`,"Value":`)
	if err := r.RawLarge(value.Value); err != nil {
		return err
	}
	r.Str(`}`)
	return r.FlushIfFull()
}

// ClusterTransactionID returns the ID in the change vectors of the database's compare-exchange
// values and cluster-wide transactions, which have the form "RAFT:<Raft index>-<ID>". It returns ""
// if the database of r does not exist.
func ClusterTransactionID(env *web.Env, r *web.Request) string {
	d, ok := env.Server.Cluster().State().Database(r.DBName)
	if !ok {
		return ""
	}
	return d.Topology.ClusterTransactionID
}
