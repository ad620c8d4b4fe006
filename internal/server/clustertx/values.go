package clustertx

import (
	"context"
	"time"

	"github.com/rookerydb/rookery/internal/cluster/raft"
	"github.com/rookerydb/rookery/internal/cluster/values"
)

// RunExpiration removes expired compare-exchange values at each tick of a clock, until ctx ends.
func (s *Service) RunExpiration(ctx context.Context) {
	every := s.config.Cluster.ExpireValuesEvery
	if every <= 0 {
		return
	}
	clock := time.NewTicker(every)
	defer clock.Stop()
	for {
		select {
		case <-clock.C:
			if s.cluster.Leadership().Role == raft.Leader { // one clock is enough, and several would not agree
				s.ExpireValues(ctx)
			}
		case <-ctx.Done():
			return
		}
	}
}

// ExpireValues removes the compare-exchange values of all databases whose time has come. What fails is logged and waits for the
// next time. Nothing is proposed where nothing is due.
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

// expireValues proposes until nothing is due: one command removes a bounded number.
func (s *Service) expireValues(ctx context.Context, name string) error {
	for {
		var due bool
		err := s.cluster.ViewValues(name, func(v *values.View) error {
			at, ok, err := v.FirstExpiry()
			due = ok && !at.After(s.now())
			return err
		})
		if err != nil || !due {
			return err
		}
		if _, err := s.node.ProposeValues(ctx, "", values.ExpireCompareExchange{Name: name}); err != nil {
			return err
		}
	}
}

// ReadValues calls read with the compare-exchange values and identities of a database, with all that was decided anywhere before the call. It takes Cluster.OperationTimeoutInSec at most.
func (s *Service) ReadValues(ctx context.Context, name string, read func(*values.View) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.config.Cluster.OperationTimeout)
	defer cancel()
	return s.cluster.ReadValues(ctx, name, read)
}
