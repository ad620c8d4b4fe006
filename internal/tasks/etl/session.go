package etl

import (
	"cmp"
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// session is one attempt of a worker to run its transform, with a connection and a feed cursor. Any
// failure ends it, and the next session starts from a saved position, so an unavailable destination
// pins neither batches nor snapshots.
type session struct {
	*worker
	dest   *guardedDestination
	cursor *feed.Cursor

	// Used only by the loader.
	sequence uint64 // the current Mark.Sequence
	// Sequence of the last checkpoint that the destination confirmed; saved as
	// TransformProgress.ConfirmedSequence
	confirmedSequence uint64
	deadLetterCounter deadletter.Counter
	deadLettersLeft   int // at least this many more dead letters fit below the limit; at 0 they are counted again
	// lastFailure is the error of the last document that became a dead letter.
	lastFailure string
}

// runSession runs one session. It returns nil only at the end of a scheduled run.
func (w *worker) runSession(ctx context.Context) (err error) {
	s := &session{worker: w}
	if err := w.ownership.Confirm(ctx); err != nil {
		return err
	}
	if err := w.retryAfterPause(ctx); err != nil {
		return err
	}
	if err := w.recordMissedDeletes(); err != nil {
		return err
	}
	if s.dest, err = w.pipe.openDestination(); err != nil {
		return err
	}
	defer s.dest.close()
	position, err := s.resume(ctx)
	if err != nil {
		return err
	}
	source := w.pipe.transformer.Source()
	source.PositionBytes = s.transformPositionBytesMax()
	if s.cursor, err = feed.Open(w.options.DB, source, position, w.options.Replicas); err != nil {
		return err
	}
	defer s.cursor.Close()
	return s.runReaderAndLoader(ctx)
}

// retryAfterPause retries all dead letters if this transform had paused the task. It assumes that
// the user fixed their cause before resuming the task.
func (w *worker) retryAfterPause(ctx context.Context) error {
	if !w.transformProgress(w.pipe.name).Paused {
		return nil
	}
	if _, err := w.deadLetters.Retry(ctx, deadletter.Selection{All: true}, w.options.Now()); err != nil {
		return fmt.Errorf("retry dead letters: %w", err)
	}
	w.updateProgress(w.pipe.name, func(s *TransformProgress) { s.Paused = false })
	return nil
}

// recordMissedDeletes sets TransformProgress.MayHaveMissedDeletes if the transform may have missed
// deletes. The replica records that fact too, but only under the transform's bookmark in the feed
// (see package feed). That bookmark changes after a takeover or a change of collections, and the
// fact would then be lost.
func (w *worker) recordMissedDeletes() error {
	retention, err := feed.ReadRetention(w.options.DB, feed.Task{Source: w.pipe.transformer.Source(), Position: w.transformProgress(w.pipe.name).Position})
	if retention.MayMissDeletes {
		w.updateProgress(w.pipe.name, func(s *TransformProgress) { s.MayHaveMissedDeletes = true })
	}
	return err
}

// resume connects to the destination, and returns the position from which to continue. For an
// ExactlyOnce destination, it then waits for this replica to receive the versions that the position
// lists as handled, since a delay is better than a duplicate.
func (s *session) resume(ctx context.Context) (position string, err error) {
	resumed, err := s.dest.begin(ctx, s.term)
	if err != nil {
		return "", err
	}
	saved := s.transformProgress(s.pipe.name)
	atDestination := parseCheckpoint(resumed.Position, saved.Epoch)
	if err := s.removeRetried(ctx, atDestination.Retried); err != nil {
		return "", err
	}
	mark, err := s.chooseMark(saved, atDestination.Mark)
	if err != nil {
		return "", err
	}
	s.updateProgress(s.pipe.name, func(progress *TransformProgress) {
		progress.Guarantee, progress.Note = resumed.Guarantee, truncateMessage(s.task.Connection.RedactText(resumed.Note))
		if len(mark.Position) <= s.transformPositionBytesMax() {
			progress.Mark = mark
		} else { // the destination's position is too long to save; the next call of advance saves one that fits
			progress.Processed = mark.Processed
		}
	})
	if s.sequence = mark.Sequence; resumed.Guarantee == load.ExactlyOnce {
		err = feed.AwaitHandled(ctx, s.options.DB, s.pipe.transformer.Source(), mark.Position)
	}
	return mark.Position, err
}

// chooseMark returns the mark from which to continue: the mark saved in the cluster, or the mark
// that the destination has stored. It also sets s.confirmedSequence.
//
// If the destination's mark is older than the last one that the destination confirmed
// (saved.ConfirmedSequence), the destination has lost batches, as it may after a failover to a
// standby. They are then sent again. A destination that has no mark with the current Mark.Epoch is
// assumed to have lost nothing.
func (s *session) chooseMark(saved TransformProgress, atDestination Mark) (_ Mark, err error) {
	s.confirmedSequence = cmp.Or(atDestination.Sequence, saved.ConfirmedSequence)
	switch {
	case s.confirmedSequence < saved.ConfirmedSequence:
		s.options.OnEvent(Event{
			Text: fmt.Sprintf("ETL task %s is resending the changes that %s has lost, except for deletes whose tombstones were purged",
				s.task.Definition.Name, s.task.Connection.Name),
		})
		atDestination.Sequence = saved.Sequence // so that the next checkpoint supersedes any saved mark
		atDestination.Position, err = feed.Rewind(atDestination.Position)
		return atDestination, err
	case atDestination.supersedes(saved.Mark, s.transformPositionBytesMax()):
		return atDestination, nil
	}
	return saved.Mark, nil
}

// transformPositionBytesMax returns this transform's share of positionsBytesMax.
func (s *session) transformPositionBytesMax() int {
	return positionsBytesMax / len(s.task.Definition.Transforms)
}

// runReaderAndLoader runs the reader in a new goroutine, and the loader in the calling one, so that
// each batch is prepared while the previous one is loaded. It returns when both have stopped.
func (s *session) runReaderAndLoader(ctx context.Context) (err error) {
	sessionCtx, stop := context.WithCancel(ctx)
	batches := make(chan *batch)
	var readErr error
	go func() {
		defer close(batches)
		readErr = (&reader{session: s}).run(sessionCtx, batches)
	}()
	defer stop()
	for b := range batches {
		if err == nil {
			if err = s.deliver(sessionCtx, b); err != nil {
				stop()
			}
		}
		s.releaseBatch(b)
	}
	if err != nil {
		return err
	}
	return readErr
}

// advance records the cursor's current position in the progress, and increases the processed count
// by the given number of documents. The position can advance without any documents, when rows were
// skipped or another replica has caught up.
func (s *session) advance(documents int) error {
	position, err := s.cursor.Position()
	if err != nil {
		return err
	}
	s.updateProgress(s.pipe.name, func(progress *TransformProgress) {
		progress.Position, progress.Sequence, progress.ConfirmedSequence, progress.Processed = position, s.sequence, s.confirmedSequence, progress.Processed+int64(documents)
	})
	return nil
}
