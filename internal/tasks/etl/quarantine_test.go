package etl_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/quarantine"
	"github.com/rookerydb/rookery/internal/tasks/etl"
)

func TestRun_KeepsQuarantinedDocumentAsDeadLetter(t *testing.T) {
	withNode(t, etl.Settings{}, func(n *node) {
		n.putMany(0, 40, func(int) string { return "" })
		registry := n.db.MustQuarantine("ETL sales/main", quarantine.Item{ID: "orders/3", Version: 4})
		n.options.DB = n.db.DB
		n.takeOver()
		n.start()
		n.wantCounts(39, 1)
		n.must(registry.Release(func(quarantine.Entry) bool { return true }))
		n.retryAll()
		n.wantCounts(40, 0)
	})
}
