package backup

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/retry"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// audit lists the target to check that it still has the log files and backups that were uploaded,
// and records a gap if some are missing.
func (s *shipper) audit(ctx context.Context, hold *storage.LogHold) error {
	began, upTo := time.Now(), s.position.Tx
	v, err := s.surveyWhileSending(ctx, hold)
	if err != nil {
		return err
	}
	s.r.mu.Lock()
	defer s.r.mu.Unlock()
	if !s.isConnected() {
		return nil
	}
	// the listing may lack any file that was uploaded while it ran
	if log := v.catalog.Log(s.timeline.Name()); log != nil && s.position.Tx > upTo {
		log.Files = slices.DeleteFunc(log.Files, func(f archive.LogFile) bool { return f.First > upTo })
		v.read(s.d.memory.Damaged)
	}
	after, gap := v.log.after, v.log.broken
	if v.log.end < s.expected && s.after < s.expected {
		after, gap = s.position.Tx, nil
	}
	if after > s.after {
		if s.after = after; gap == nil && !s.isWhole() && s.d.base != nil {
			gap = &Gap{AfterTx: s.d.base.end.Tx, From: s.d.base.time, Reason: missingLog}
		}
		if gap != nil {
			s.nameGap(*gap)
		}
	}
	s.audited, s.expected = time.Now().Add(max(0, auditPauseFactor*time.Since(began)-auditEvery)), s.position.Tx
	s.settle()
	return nil
}

// listWhileSending lists the target and keeps shipping the log in the meantime, because listing
// weeks of log files takes minutes.
func (s *shipper) surveyWhileSending(ctx context.Context, hold *storage.LogHold) (*survey, error) {
	var v *survey
	var err error
	var listing sync.WaitGroup
	unlisted, stop := context.WithCancel(ctx)
	defer listing.Wait()
	defer stop()
	timeline := s.timeline
	listing.Go(func() {
		defer stop()
		v, err = s.r.survey(unlisted, s.d, timeline)
	})
	for retry.Sleep(unlisted, shipEvery) == nil {
		if err := s.send(ctx, hold); err != nil {
			return nil, err
		}
	}
	listing.Wait()
	return v, err
}
