package clustertx

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// RunExpiration calls ExpireValues periodically while this node is the leader, until ctx ends. It
// returns at once if the settings turn expiration off.
func (s *Service) RunExpiration(ctx context.Context) {
	interval := s.config.Cluster.ValueExpirationInterval
	if interval <= 0 {
		return
	}
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			// Only the leader does this: one node is enough, and the clocks of several would
			// disagree.
			if s.cluster.Leadership().Role == raft.Leader {
				s.ExpireValues(ctx)
			}
		case <-ctx.Done():
			return
		}
	}
}

// ExpireValues deletes the expired compare-exchange values of all databases, except restored
// databases that must keep their expired data (see state.Database.KeepsExpired). It proposes
// nothing if no value has expired. A failure is logged, and the next call tries again.
func (s *Service) ExpireValues(ctx context.Context) {
	for d := range s.cluster.State().Databases() {
		if d.KeepsExpired() {
			continue
		}
		if err := s.expireValues(ctx, d.Name); err != nil && ctx.Err() == nil {
			s.log.Warn("failed to delete expired compare-exchange values", "db", d.Name, "err", err)
		}
	}
}

// expireValues proposes deletions until the database has no expired values left, because one
// command deletes only a limited number.
func (s *Service) expireValues(ctx context.Context, name string) error {
	for {
		var hasExpired bool
		err := s.cluster.ViewValues(name, func(v *values.View) error {
			expiry, ok, err := v.FirstExpiry()
			hasExpired = ok && !expiry.After(s.now())
			return err
		})
		if err != nil || !hasExpired {
			return err
		}
		if _, err := s.node.ProposeValues(ctx, "", values.ExpireCompareExchange{Name: name}); err != nil {
			return err
		}
	}
}

// ReadValues calls read with the compare-exchange values and identities of a database, including
// all changes committed before the call. It takes at most Cluster.OperationTimeoutInSec.
func (s *Service) ReadValues(ctx context.Context, name string, read func(*values.View) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	return s.cluster.ReadValues(ctx, name, read)
}
