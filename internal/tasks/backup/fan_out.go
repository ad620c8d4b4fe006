package backup

import (
	"context"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
)

// targetUpload is the state of one whole backup in one target, from the listing of the target to
// the last file. The comments in this file call it an upload. Only the backup's goroutine writes to
// it, except for the results that the work function of a fanOut stores.
type targetUpload struct {
	*destination
	*targetListing
	err error // once set, the target takes no further part in the backup
	// parent is the backup on which this backup builds, or nil for a full backup.
	parent *archive.Backup
	// draft is the interrupted snapshot to resume, or nil.
	draft  *draft
	result TargetResult
}

// activeUploads returns the uploads that have not failed.
func activeUploads(uploads []*targetUpload) []*targetUpload {
	return slices.DeleteFunc(slices.Clone(uploads), func(up *targetUpload) bool { return up.err != nil })
}

// failUploads sets err on the uploads that have not already failed.
func failUploads(uploads []*targetUpload, err error) {
	for _, up := range activeUploads(uploads) {
		up.err = err
	}
}

// fanOut runs the same function concurrently for several targets.
type fanOut struct {
	cancels  map[*targetUpload]context.CancelCauseFunc // for the uploads that have not finished
	outcomes chan uploadOutcome                        // buffered, so that no sender blocks
}

type uploadOutcome struct {
	upload *targetUpload
	err    error
}

// startFanOut starts a goroutine that calls work for each upload that has not failed. The caller
// must call wait.
func startFanOut(ctx context.Context, uploads []*targetUpload, work func(context.Context, *targetUpload) error) *fanOut {
	f := &fanOut{cancels: map[*targetUpload]context.CancelCauseFunc{}, outcomes: make(chan uploadOutcome, len(uploads))}
	for _, up := range activeUploads(uploads) {
		uploadCtx, cancel := context.WithCancelCause(ctx)
		f.cancels[up] = cancel
		go func() { f.outcomes <- uploadOutcome{up, work(uploadCtx, up)} }()
	}
	return f
}

// wait waits for all goroutines and records each error in its upload. Unless waitForSlowTargets is
// set, it cancels the uploads that are still running lagMax after the first one succeeded. They
// fail with errLagging, unless their error shows that the target has stored wrong bytes (see
// isBadUpload).
func (f *fanOut) wait(waitForSlow bool) {
	for up, cancel := range f.cancels {
		// A snapshot has several fanOuts in flight, one per file. If a target has failed in an
		// earlier fanOut since f started, cancel its work in f too.
		if up.err != nil {
			cancel(up.err)
		}
	}
	var lagTimer <-chan time.Time
	timedOut := false
	for len(f.cancels) > 0 {
		select {
		case outcome := <-f.outcomes:
			f.cancels[outcome.upload](nil)
			delete(f.cancels, outcome.upload)
			if timedOut && outcome.err != nil && !isBadUpload(outcome.err) {
				outcome.err = errLagging
			}
			if outcome.upload.err == nil {
				outcome.upload.err = outcome.err
			}
			if outcome.upload.err == nil && lagTimer == nil && !waitForSlow {
				lagTimer = time.After(lagMax)
			}
		case <-lagTimer:
			timedOut = true
			for _, cancel := range f.cancels {
				cancel(errLagging)
			}
		}
	}
}
