package server_test

import (
	"log/slog"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/config"
)

// The node's certificate is valid for 90 days, and is renewed after 60.
func TestSecure_RenewsTheCertificateWithoutARestart(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cfg, _, err := config.Parse([]string{"--DataDir=data", "--Setup.Mode=Secured"}, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		var days atomic.Int64
		now := func() time.Time { return time.Now().AddDate(0, 0, int(days.Load())) }
		s, err := server.Open(server.Options{Config: cfg, FS: memfs.New(), Now: now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = s.Close() }()
		for _, c := range []struct{ afterDays, wantDaysLeft int64 }{{59, 31}, {61, 90}} {
			days.Store(c.afterDays)
			<-time.After(2 * time.Minute)
			cert, err := s.Security().ServerCertificate(nil)
			if err != nil {
				t.Fatal(err)
			}
			if daysLeft := int64(cert.Leaf.NotAfter.Sub(now()).Hours()/24 + 0.5); daysLeft != c.wantDaysLeft {
				t.Errorf("after %d days the certificate has %d left, want %d", c.afterDays, daysLeft, c.wantDaysLeft)
			}
		}
	})
}
