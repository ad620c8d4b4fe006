package database_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/database"
)

// BenchmarkAwait measures the cost of the wakeup for a commit, with no waiter and with one.
func BenchmarkAwait(b *testing.B) {
	b.Run("waiters=0", func(b *testing.B) {
		var db database.DB
		b.ReportAllocs()
		for b.Loop() {
			db.Wake()
		}
	})
	b.Run("waiters=1", func(b *testing.B) {
		var db database.DB
		b.ReportAllocs()
		for b.Loop() {
			db.NextCommit()
			db.Wake()
		}
	})
}
