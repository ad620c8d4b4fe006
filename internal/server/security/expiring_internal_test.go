package security

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

func TestExpiringCredentials_ListsThoseInUseSoonestFirst(t *testing.T) {
	const day = 24 * time.Hour
	now := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	var c expiringCredentials
	use := func(name string, ago, lifetime, left time.Duration) {
		c.recordUse("key", name, credentialUse{at: now.Add(-ago), notBefore: now.Add(left - lifetime), notAfter: now.Add(left)})
	}
	use("annual", 0, 365*day, 13*day)
	use("distant", 0, 365*day, 15*day)
	use("daily", 0, day, 7*time.Hour)
	use("renewed", 0, day, 9*time.Hour)
	use("unused", time.Hour, day, time.Hour)
	c.recordUse("key", "permanent", credentialUse{at: now, notBefore: now})

	snapshot := metrics.Snapshot{At: now}
	c.readMetrics(&snapshot)
	got, _ := snapshot.Find(metrics.CredentialExpiry, metrics.Labels{})
	if want := (metrics.Series{Value: metrics.Timestamp(now.Add(7 * time.Hour)), Note: "key daily, key annual"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
