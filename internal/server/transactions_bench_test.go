package server_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// BenchmarkTransact measures a cluster-wide transaction with one document. It costs three
// sequential durable writes, which concurrent transactions share: the entry in the Raft log, the
// transaction's row in the cluster's storage, and the document in the database.
func BenchmarkTransact(b *testing.B) {
	document := json.RawMessage(`{"name":"` + strings.Repeat("x", 1000) + `"}`)
	for _, clients := range []int{1, 32} {
		b.Run(fmt.Sprint("disk=os/document=1KB/clients=", clients), func(b *testing.B) {
			s := mustOpen(b, testOptions(vfs.OS(), "--DataDir="+b.TempDir()))
			mustCreate(b, s, "db")
			var n atomic.Int64
			var wg sync.WaitGroup
			b.ResetTimer()
			for range clients {
				wg.Go(func() {
					for {
						i := n.Add(1)
						if i > int64(b.N) {
							return
						}
						cmd := values.Transaction{Name: "db", Documents: []values.DocumentWrite{{ID: fmt.Sprint("users/", i), Document: document}}}
						if _, _, err := s.ClusterTx().Transact(b.Context(), "", cmd, []string{""}); err != nil {
							b.Error(err)
							return
						}
					}
				})
			}
			wg.Wait()
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "tx/s")
		})
	}
}
