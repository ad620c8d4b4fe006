package integrity

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// scrubState is the content of Options.SchedulePath. With it, a scrub continues after a restart.
type scrubState struct {
	StartedAt, EndedAt time.Time
	Target             string         `json:",omitempty"` // the key of the target being read; empty between scrubs
	Page               storage.PageNo `json:",omitempty"`
}

// RunSchedule runs the scrubs and the comparisons that are due, until ctx ends.
func (s *Service) RunSchedule(ctx context.Context) {
	var scrub scrubState
	s.loadJSON(s.opts.SchedulePath, &scrub)
	s.scrubbedAt.Store(max(scrub.EndedAt.Unix(), 0))
	for retry.Sleep(ctx, scheduleInterval) == nil {
		interval := s.opts.Config.ScrubInterval
		if isUnfinished := scrub.Target != "" && interval > 0; isUnfinished || s.isDue(scrub.StartedAt, interval) {
			s.continueScrub(ctx, &scrub)
		}
		for _, r := range slices.Collect(s.opts.Replicas.All()) {
			s.verifyIfDue(ctx, r)
		}
	}
}

func (s *Service) isDue(last time.Time, interval time.Duration) bool {
	return interval > 0 && s.opts.Now().Sub(last).Abs() >= interval
}

func (s *Service) continueScrub(ctx context.Context, scrub *scrubState) {
	defer s.saveJSON(s.opts.SchedulePath, scrub)
	savedAt := s.opts.Now()
	if scrub.Target == "" {
		scrub.StartedAt = savedAt.UTC()
	}
	pause := func(step storage.ScrubStep) error {
		scrub.Page = step.Next
		if s.isDue(savedAt, scheduleInterval) {
			s.saveJSON(s.opts.SchedulePath, scrub)
			savedAt = s.opts.Now()
		}
		seconds := float64(step.ReadBytes) / float64(s.opts.Config.ScrubBytesPerSecond)
		return retry.Sleep(ctx, time.Duration(seconds*float64(time.Second)))
	}
	for _, t := range s.targets() {
		if t.key() < scrub.Target {
			continue
		}
		if t.key() > scrub.Target {
			scrub.Target, scrub.Page = t.key(), 0
		}
		err := s.scrub(ctx, t, scrub.Page, pause)
		if ctx.Err() != nil {
			return
		}
		if err != nil && fault.Of(err) != fault.Corrupt {
			s.opts.Logger.Warn("failed to scrub", "db", t.database, "index", t.index, "err", err)
		}
	}
	*scrub = scrubState{StartedAt: scrub.StartedAt, EndedAt: s.opts.Now().UTC()}
	s.scrubbedAt.Store(scrub.EndedAt.Unix())
}

// verifyIfDue compares the replicas of a database if this node is responsible for that.
func (s *Service) verifyIfDue(ctx context.Context, r *replica.Replica) {
	record := r.LatestRecord()
	isOwner := s.opts.Cluster.State().Owner(record, state.Work{}).Tag == s.opts.Cluster.Tag()
	if !isOwner || len(record.Topology.Members) < 2 || !s.isDue(s.loadSummary(r).EndedAt, s.opts.Config.VerifyInterval) {
		return
	}
	resumedAt := s.opts.Now()
	_, err := s.Verify(ctx, VerifyRequest{Database: record.Name, AfterRange: func(int64) error {
		err := retry.Sleep(ctx, min(s.opts.Now().Sub(resumedAt)*verifyPauseFactor, verifyPauseMax))
		resumedAt = s.opts.Now()
		return err
	}})
	if err != nil && ctx.Err() == nil {
		s.logger(r).Warn("failed to compare the replicas", "err", err)
	}
}

// loadJSON leaves value unchanged if the file is missing or invalid, which only makes work due earlier.
func (s *Service) loadJSON(name string, value any) {
	if text, err := vfs.ReadFile(s.opts.FS, name); err == nil {
		_ = json.Unmarshal(text, value)
	}
}

func (s *Service) saveJSON(name string, value any) {
	if err := vfs.WriteFileDurable(s.opts.FS, name, state.MustMarshal(value)); err != nil {
		s.opts.Logger.Warn("failed to save the state of an integrity check", "file", name, "err", err)
	}
}
