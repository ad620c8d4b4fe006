package etl

import (
	"cmp"
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// session is a worker with a connection and a feed cursor. Any failure ends it, and the next
// session starts from a saved position, so an unavailable destination pins neither batches nor
// snapshots.
type session struct {
	*worker
	link   *link
	cursor *feed.Cursor

	// Used only by the loader.
	sequence    uint64 // see Mark.Sequence
	confirmed   uint64 // see TransformProgress.Loaded
	counter     deadletter.Counter
	room        int // lower bound on the dead letters allowed before the limit
	lastFailure string
}

// runSession runs one session. It returns nil only at the end of a scheduled run.
func (w *worker) work(ctx context.Context) (err error) {
	s := &session{worker: w}
	if err := w.hold.Confirm(ctx); err != nil {
		return err
	}
	if err := w.retryAfterPause(ctx); err != nil {
		return err
	}
	if err := w.keepOverdue(); err != nil {
		return err
	}
	if s.link, err = w.pipe.open(); err != nil {
		return err
	}
	defer s.link.close()
	position, err := s.resume(ctx)
	if err != nil {
		return err
	}
	source := w.pipe.transformer.Source()
	source.PositionBytes = s.positionBytesMax()
	if s.cursor, err = feed.Open(w.o.DB, source, position, w.o.Replicas); err != nil {
		return err
	}
	defer s.cursor.Close()
	return s.flow(ctx)
}

// retryAfterPause retries all dead letters if this transform had paused the task. A user who
// resumes the task is assumed to have fixed their cause.
func (w *worker) retryAfterPause(ctx context.Context) error {
	if !w.standing(w.pipe.name).Paused {
		return nil
	}
	if _, err := w.letters.Retry(ctx, deadletter.Selection{All: true}, w.o.Now()); err != nil {
		return fmt.Errorf("retry dead letters: %w", err)
	}
	w.change(w.pipe.name, func(s *Standing) { s.Paused = false })
	return nil
}

// recordMissedDeletes records in the progress that deletes may have been missed. Replicas record
// that by bookmark, and the bookmark changes after a takeover or a change of collections.
func (w *worker) keepOverdue() error {
	held, err := feed.HeldFor(w.o.DB, feed.Task{Source: w.pipe.transformer.Source(), Position: w.standing(w.pipe.name).Position})
	if held.MayMissDeletes {
		w.change(w.pipe.name, func(s *Standing) { s.Overdue = true })
	}
	return err
}

// resume connects to the destination, and returns the position from which to continue.
func (s *session) resume(ctx context.Context) (position string, err error) {
	found, err := s.link.begin(ctx, s.term)
	if err != nil {
		return "", err
	}
	saved := s.standing(s.pipe.name)
	kept := readCheckpoint(found.Position, saved.Epoch)
	if err := s.removeRetried(ctx, kept.Retried); err != nil {
		return "", err
	}
	mark, err := s.choose(saved, kept.Mark)
	if err != nil {
		return "", err
	}
	s.change(s.pipe.name, func(to *Standing) {
		to.Guarantee, to.Note = found.Guarantee, message(s.task.Connection.RedactText(found.Note))
		if len(mark.Position) <= s.positionBytesMax() {
			to.Mark = mark
		} else { // too long to save; the cursor's first step yields a position that fits
			to.Processed = mark.Processed
		}
	})
	if s.sequence = mark.Sequence; found.Guarantee == load.ExactlyOnce {
		err = feed.AwaitHandled(ctx, s.o.DB, s.pipe.transformer.Source(), mark.Position)
	}
	return mark.Position, err
}

// chooseMark returns the mark from which to continue: the saved one, or the one stored at the
// destination. If the destination has lost batches, as it may after a failover to a standby, they
// are sent again.
func (s *session) choose(saved Standing, kept Mark) (_ Mark, err error) {
	s.confirmed = cmp.Or(kept.Sequence, saved.Loaded)
	switch {
	case s.confirmed < saved.Loaded:
		s.o.Note(Event{Text: fmt.Sprintf("ETL task %s sends again what %s has lost, but for deletes whose tombstones are gone", s.task.Definition.Name, s.task.Connection.Name)})
		kept.Sequence = saved.Sequence // so that the next checkpoint supersedes any saved mark
		kept.Position, err = feed.Rewound(kept.Position)
		return kept, err
	case kept.saysMore(saved.Mark, s.positionBytesMax()):
		return kept, nil
	}
	return saved.Mark, nil
}

func (s *session) positionBytesMax() int {
	return positionsBytesMax / len(s.task.Definition.Transforms)
}

// runPipeline runs the reader in a new goroutine, which prepares each batch while the previous one
// is loaded.
func (s *session) flow(ctx context.Context) (err error) {
	flowing, stop := context.WithCancel(ctx)
	batches := make(chan *batch)
	var readErr error
	go func() {
		defer close(batches)
		readErr = (&reader{session: s}).run(flowing, batches)
	}()
	defer stop()
	for b := range batches {
		if err == nil {
			if err = s.deliver(flowing, b); err != nil {
				stop()
			}
		}
		s.release(b)
	}
	if err != nil {
		return err
	}
	return readErr
}

// advance records the cursor's current position in the progress, and adds documents to the
// processed count. The position can advance without any documents, when rows were skipped or
// another replica has caught up.
func (s *session) advance(documents int) error {
	position, err := s.cursor.Position()
	if err != nil {
		return err
	}
	s.change(s.pipe.name, func(to *Standing) {
		to.Position, to.Sequence, to.Loaded, to.Processed = position, s.sequence, s.confirmed, to.Processed+int64(documents)
	})
	return nil
}
