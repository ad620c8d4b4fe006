package audit

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"slices"
	"time"
)

// Anchors stores the anchor of one log outside the log's node.
type Anchors interface {
	// Load returns the latest anchor known to this node and its version, or zero values if there is
	// none.
	Load() (a Anchor, version uint64)
	// CatchUp waits until Load reflects every Store that completed before the call.
	CatchUp(ctx context.Context) error
	// Store replaces the anchor if its version still equals version.
	Store(ctx context.Context, a Anchor, version uint64) error
}

// Run calls Maintain periodically until ctx is canceled.
func (l *Log) Run(ctx context.Context) {
	tick := time.NewTicker(maintainInterval)
	defer tick.Stop()
	for failing := false; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		err := l.Maintain(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			l.opts.Logger.Warn("failed to anchor or clean up audit log; retrying", "err", err)
		}
		failing = err != nil
	}
}

// Maintain writes the backlog, advances the anchor to the newest entry, and deletes the files that
// retention no longer keeps.
//
// The anchor is stored before any file is deleted. Anchor.First names the oldest entry that will
// remain, so that verification can distinguish retention from any other deletion of files.
func (l *Log) Maintain(ctx context.Context) error {
	if err := l.maintainMu.LockContext(ctx); err != nil {
		return err
	}
	defer l.maintainMu.Unlock()
	l.flush(false)
	files, err := listFiles(l.opts.FS, l.opts.Dir)
	if err != nil {
		return err
	}
	expired, err := l.countExpired(files)
	if err != nil {
		return err
	}
	var firstKept uint64
	if len(files) > 0 {
		firstKept = files[expired].firstNumber
	}
	if expired > 0 && firstKept != l.deletionRecordedBefore {
		l.deletionRecordedBefore = firstKept
		l.Record(Entry{
			Action: "apply audit log retention", Target: fmt.Sprintf("entries %d to %d", files[0].firstNumber, firstKept-1), Outcome: Succeeded,
		})
	}
	if err := l.updateAnchor(ctx, firstKept); err != nil || expired == 0 {
		return err
	}
	if !l.deleteMu.TryLock() {
		return nil // Waiting for a reader would block all new ones. The next call deletes the files.
	}
	defer l.deleteMu.Unlock()
	for _, f := range files[:expired] {
		if err := l.opts.FS.Remove(path.Join(l.opts.Dir, f.name)); err != nil {
			return fmt.Errorf("delete an old audit file: %w", err)
		}
		// sync after each file, so that a crash cannot leave a gap
		if err := l.opts.FS.SyncDir(l.opts.Dir); err != nil {
			return fmt.Errorf("delete an old audit file: %w", err)
		}
	}
	return nil
}

// countExpired returns how many of the oldest files retention should delete. The file with the
// newest entry is always kept, because the chain continues from it.
func (l *Log) countExpired(files []logFile) (count int, err error) {
	head, _, _ := l.writeState()
	sizes, total := make([]int64, len(files)), int64(0)
	for i, f := range files {
		info, err := l.opts.FS.Stat(path.Join(l.opts.Dir, f.name))
		if err != nil {
			return 0, fmt.Errorf("measure the audit log: %w", err)
		}
		sizes[i], total = info.SizeBytes, total+info.SizeBytes
	}
	for ; count+1 < len(files) && files[count+1].firstNumber <= head.Number; count++ {
		if total <= l.opts.RetainedBytesMax && l.opts.Now().Sub(files[count].day.AddDate(0, 0, 1)) < l.opts.Retention {
			break
		}
		total -= sizes[count]
	}
	return count, nil
}

// updateAnchor stores a new anchor, with firstKept as the oldest entry to keep.
//
// If the files do not match the old anchor, it first appends a Damaged entry, and keeps the old
// anchor until that entry is on disk. The old anchor may be the only evidence of the tampering:
// after a restart, the log continues from the tampered files, and a new anchor would match them.
func (l *Log) updateAnchor(ctx context.Context, firstKept uint64) error {
	if l.opts.Anchors == nil {
		return nil
	}
	next, _, _ := l.writeState()
	next.First = firstKept
	if old, _ := l.opts.Anchors.Load(); old == next {
		return nil
	}
	if err := l.opts.Anchors.CatchUp(ctx); err != nil {
		return err
	}
	old, version := l.opts.Anchors.Load()
	problem, err := l.checkAnchor(old)
	if err != nil {
		return err
	}
	if problem != "" && old != l.reportedMismatch {
		l.reportedMismatch = old
		l.opts.Logger.Error("audit log does not match its anchor", "dir", l.opts.Dir, "problem", problem)
		l.add(l.damageEntry(problem), 2*criticalBacklogMax) // queued even if the backlog is full
	}
	next, backlogLen, writeErr := l.writeState()
	if problem != "" && backlogLen > 0 {
		return writeErr
	}
	if next.First = firstKept; firstKept == 0 { // there were no files yet
		next.First = next.Number
	}
	return l.opts.Anchors.Store(ctx, next, version)
}

// checkAnchor describes how the files differ from the anchor a, or returns "" if they match. It
// checks only the two ends: that the files still reach back to entry a.First, and that they contain
// the anchored entry. A change to the entries between those two needs no Damaged entry, because it
// breaks the hash chain, and Verify will always find it.
func (l *Log) checkAnchor(a Anchor) (problem string, err error) {
	files, err := listFiles(l.opts.FS, l.opts.Dir)
	if err != nil || a.Number == 0 {
		return "", err
	}
	if len(files) > 0 && files[0].firstNumber > a.First {
		return describeMissing(a.First, files[0].firstNumber-1), nil
	}
	for _, f := range slices.Backward(files) {
		if f.firstNumber > a.Number {
			continue
		}
		data, err := f.read(l.opts.FS, l.opts.Dir)
		if err != nil {
			return "", err
		}
		for line := range bytes.Lines(data) {
			if hashLine(line) == a.Hash {
				return "", nil
			}
		}
		break
	}
	return fmt.Sprintf("entry %d is missing or does not match its anchor", a.Number), nil
}
