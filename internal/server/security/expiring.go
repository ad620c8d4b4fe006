package security

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

const (
	// A credential expires soon in the last third of its life, within these bounds. Short-lived ones are
	// normally renewed before that.
	expiryWarningMin = 5 * time.Minute
	expiryWarningMax = 14 * 24 * time.Hour
	// inUseFor is how long after its last use a credential counts as being in use.
	inUseFor = 15 * time.Minute
)

// expiringCredentials tracks the registered client credentials that are in use, and expire soon or have
// expired.
type expiringCredentials struct {
	mu     sync.Mutex
	byName map[string]credentialUse
}

type credentialUse struct{ at, notBefore, notAfter time.Time }

func (c *expiringCredentials) recordUse(kind, name string, use credentialUse) {
	warning := min(max(use.notAfter.Sub(use.notBefore)/3, expiryWarningMin), expiryWarningMax)
	if use.notAfter.IsZero() || use.notAfter.Sub(use.at) > warning {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byName == nil {
		c.byName = map[string]credentialUse{}
	}
	c.byName[kind+" "+name] = use
}

func (c *expiringCredentials) readMetrics(out *metrics.Snapshot) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.byName, func(_ string, use credentialUse) bool { return out.At.Sub(use.at) > inUseFor })
	names := slices.Sorted(maps.Keys(c.byName))
	slices.SortStableFunc(names, func(a, b string) int { return c.byName[a].notAfter.Compare(c.byName[b].notAfter) })
	if len(names) > 0 {
		first := metrics.Timestamp(c.byName[names[0]].notAfter)
		out.Add(metrics.CredentialExpiry, metrics.Series{Value: first, Note: strings.Join(names, ", ")})
	}
}
