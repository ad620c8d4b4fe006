package workload

import (
	"fmt"
	"path/filepath"
	"time"
)

// measureCheck measures how fast the engine verifies its contents, if it is a Checker.
func (r *engineRound) measureCheck() error {
	e, ok := r.engine.(Checker)
	if !ok || !r.config.wants(Check) {
		return nil
	}
	began := time.Now()
	bytes, err := e.Check()
	if err != nil {
		return fmt.Errorf("%s: %w", Check, err)
	}
	r.add(Check, "MB/s", float64(bytes)/1e6/time.Since(began).Seconds())
	return nil
}

// measureRecovery measures how fast the engine replays its journal, if it is a Recoverer.
func (r *engineRound) measureRecovery() error {
	e, ok := r.engine.(Recoverer)
	if !ok {
		return nil
	}
	bytes, took, err := e.Recover(filepath.Join(r.dir, "crashed"), func(commit func([]Row) error) error {
		return r.load(r.config.bulkCount()/4, commit, appendKey)
	})
	if err != nil {
		return fmt.Errorf("%s: %w", Recovery, err)
	}
	r.add(Recovery, "MB/s", float64(bytes)/1e6/took.Seconds())
	return nil
}
