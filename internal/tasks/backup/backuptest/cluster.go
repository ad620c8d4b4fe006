package backuptest

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// Record is a database record with the configuration of Fill and the indexes of AddIndexes.
const Record = `{"Revisions":` + Revisions + `,"DocumentsCompression":` + Compression + `,"Indexes":` + Indexes + `}`

// Cluster opens an in-memory single-node cluster that is closed when the test ends. It creates a
// database with Record for each name.
func Cluster(t testing.TB, names ...string) *cluster.Cluster {
	t.Helper()
	c, err := cluster.Open(cluster.Options{
		FS: memfs.New(memfs.WithoutCrashTracking()), Dir: "System", Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)),
		Logger: slog.New(slog.DiscardHandler), Ticks: make(chan time.Time), NodeURL: "http://a",
	})
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	for _, name := range names {
		Propose(t, c, state.CreateDatabase{Name: name, Record: json.RawMessage(Record), DatabaseID: deriveID(name), ReplicationFactor: 1})
	}
	return c
}

// Propose commits a command, and fails the test on an error.
func Propose(t testing.TB, c *cluster.Cluster, cmd state.Command) cluster.Result {
	t.Helper()
	result, err := c.Propose(t.Context(), cluster.Proposal{Command: cmd})
	must(t, err)
	return result
}

// ChangeCluster makes n random changes to the compare-exchange values and identities of a database.
func ChangeCluster(t testing.TB, c *cluster.Cluster, name string, r *rand.Rand, n int) {
	t.Helper()
	g := &generator{Rand: r}
	for range n {
		key := pick(g, "locks/", "Locks/", "emails/ü %/") + fmt.Sprint(g.IntN(6))
		var current values.CompareExchange
		must(t, c.ViewValues(name, func(v *values.View) (err error) {
			current, _, err = v.Get(key)
			return err
		}))
		switch g.IntN(5) {
		case 0:
			Propose(t, c, values.NextIdentities{
				Name: name, Takes: []values.IdentityRequest{{Identity: pick(g, "users|", "Orders|"), Count: 1 + g.Int64N(9)}},
			})
		case 1:
			Propose(t, c, values.DeleteCompareExchange{Name: name, Key: key, Index: current.Index})
		default:
			metadata := pick(g, "", `{"Note":"<&>"}`, `{"@expires":"2199-01-01T00:00:00.0000000Z"}`)
			put, err := values.NewPutCompareExchange(name, key, current.Index,
				fmt.Appendf(nil, `{"N":%d}`, g.IntN(1000)), json.RawMessage(metadata))
			must(t, err)
			Propose(t, c, put)
		}
	}
}

// ClusterDigest returns the identities of a database and its compare-exchange values, excluding
// atomic guards.
func ClusterDigest(t testing.TB, c *cluster.Cluster, name string) Contents {
	t.Helper()
	found := Contents{}
	must(t, c.ViewValues(name, func(v *values.View) error {
		for value, err := range v.List("") {
			if must(t, err); !values.IsGuardKey(value.Key) {
				found["value "+value.Key] = fmt.Sprintf("%s until %s", value.Value, value.Expires.UTC())
			}
		}
		for identity, err := range v.Identities() {
			must(t, err)
			found["identity "+identity.Name] = fmt.Sprint(identity.Last)
		}
		return nil
	}))
	return found
}
