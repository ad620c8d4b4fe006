package integrity

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"syscall"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/replica"
	"github.com/rookerydb/rookery/internal/storage"
)

// A target is a storage environment to scrub.
type target struct {
	database, index string // both are empty for System
	env             *storage.Env
	damage          *replica.Damage // nil for an index, which is rebuilt at once
}

func documentsOf(r *replica.Replica) target {
	return target{database: r.Record.Name, env: r.DB.Env(), damage: &r.Damage}
}

func (s *Service) system() target { return target{env: s.opts.Cluster.Env(), damage: &s.systemDamage} }

// key orders the targets.
func (t target) key() string { return t.database + "/" + t.index }

// targets returns the open environments, sorted by key.
func (s *Service) targets() []target {
	list := []target{s.system()}
	for r := range s.opts.Replicas.All() {
		list = append(list, documentsOf(r))
		for _, x := range r.DB.Indexes().All() {
			if name, _, env := x.Environment(); env != nil {
				list = append(list, target{database: r.Record.Name, index: name, env: env})
			}
		}
	}
	slices.SortFunc(list, func(a, b target) int { return cmp.Compare(a.key(), b.key()) })
	return list
}

// ScrubResult is the result of Service.Scrub.
type ScrubResult struct {
	ReadBytes int64
	Problems  []ScrubProblem
}

// A ScrubProblem describes an environment that is damaged or could not be read.
type ScrubProblem struct {
	Database, Index string // both are empty for System
	Damaged         bool
	Error           string
}

// Scrub reads all pages of the node without pauses. It records the damage that it finds, and forgets
// damage that is gone.
func (s *Service) Scrub(ctx context.Context, report func(doneBytes, totalBytes int64)) (ScrubResult, error) {
	result := ScrubResult{Problems: []ScrubProblem{}}
	for r, state := range s.opts.Node.States() {
		if r.DB == nil && state.Cause != nil {
			result.Problems = append(result.Problems, ScrubProblem{
				Database: r.Record.Name, Damaged: state.Condition == replica.Damaged, Error: state.Cause.Error(),
			})
		}
	}
	targets := s.targets()
	var totalBytes, doneBytes int64
	for _, t := range targets {
		totalBytes += t.env.Stats().DataBytes
	}
	for _, t := range targets {
		startBytes := result.ReadBytes
		err := s.scrub(ctx, t, 0, func(step storage.ScrubStep) error {
			result.ReadBytes += step.ReadBytes
			report(doneBytes+result.ReadBytes-startBytes, totalBytes)
			return nil
		})
		doneBytes += t.env.Stats().DataBytes
		if err == nil && t.damage != nil {
			err = t.damage.Clear()
		}
		if ctx.Err() != nil {
			return result, ctx.Err()
		}
		if err != nil {
			result.Problems = append(result.Problems, ScrubProblem{
				Database: t.database, Index: t.index, Damaged: fault.Of(err) == fault.Corrupt, Error: err.Error(),
			})
		}
	}
	s.scrubbedAt.Store(s.opts.Now().Unix())
	return result, nil
}

// scrub reads a target from a page to its end, or to the first damage, which it records and returns.
func (s *Service) scrub(ctx context.Context, t target, from storage.PageNo, afterStep func(storage.ScrubStep) error) error {
	for {
		select {
		case s.scrubSlot <- struct{}{}:
		case <-ctx.Done():
			return ctx.Err()
		}
		step, err := t.env.Scrub(from, scrubStepBytes)
		<-s.scrubSlot
		if errors.Is(err, syscall.EIO) && t.env.Failed() == nil {
			err = fault.Errorf(fault.Corrupt, "the data file is unreadable: %w", err)
		}
		s.recordIfDamage(t, err)
		if err == nil {
			err = afterStep(step)
		}
		if err != nil || step.Next == 0 {
			return err
		}
		from = step.Next
	}
}

// recordIfDamage records err if it reports corruption. The healer then takes over.
func (s *Service) recordIfDamage(t target, err error) {
	if fault.Of(err) != fault.Corrupt {
		return
	}
	if t.damage == nil {
		t.env.Fail(err)
		return
	}
	if failed, ok := errors.AsType[*storage.FailedError](err); ok {
		err = failed.Err // The environment takes writes again after a restart.
	}
	isNew, saveErr := t.damage.Record(err)
	if saveErr != nil {
		s.opts.Logger.Warn("failed to save the damage marker", "db", t.database, "err", saveErr)
	}
	if isNew {
		s.opts.Logger.Error("found damaged data", "db", t.database, "err", err)
		s.warn(t.database, "The files of %s on node %s are damaged: %v", cmp.Or(t.database, "System"), s.opts.Cluster.Tag(), err)
	}
}
