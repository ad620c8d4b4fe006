package etl

import (
	"cmp"
	"context"
	"fmt"

	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/feed"
)

// session is a worker with a connection and a cursor. Any failure ends it, and the next one starts from a saved position: so a destination that is away holds neither batches nor snapshots.
type session struct {
	*worker
	link   *link
	cursor *feed.Cursor

	// Of the loader.
	sequence    uint64 // of the Mark
	confirmed   uint64 // see Standing.Loaded
	counter     deadletter.Counter
	room        int // for dead letters, at least
	lastFailure string
}

// work holds one session. It returns nil only at the end of a scheduled run.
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

// retryAfterPause sends the documents again for which the transform has paused the task: whoever resumes it has mended their cause.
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

// keepOverdue moves the news that deletes may have been missed into the progress. Replicas note it by a bookmark, which a takeover or other collections leave behind.
func (w *worker) keepOverdue() error {
	held, err := feed.HeldFor(w.o.DB, feed.Task{Source: w.pipe.transformer.Source(), Position: w.standing(w.pipe.name).Position})
	if held.MayMissDeletes {
		w.change(w.pipe.name, func(s *Standing) { s.Overdue = true })
	}
	return err
}

// resume connects, and returns the position to go on from.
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
		} else { // the first step of the cursor brings one that fits
			to.Processed = mark.Processed
		}
	})
	if s.sequence = mark.Sequence; found.Guarantee == load.ExactlyOnce {
		err = feed.AwaitHandled(ctx, s.o.DB, s.pipe.transformer.Source(), mark.Position)
	}
	return mark.Position, err
}

// choose returns the mark to go on from. A destination that has lost batches, as a standby that takes over may have, gets them again.
func (s *session) choose(saved Standing, kept Mark) (_ Mark, err error) {
	s.confirmed = cmp.Or(kept.Sequence, saved.Loaded)
	switch {
	case s.confirmed < saved.Loaded:
		s.o.Note(Event{Text: fmt.Sprintf("ETL task %s sends again what %s has lost, but for deletes whose tombstones are gone", s.task.Definition.Name, s.task.Connection.Name)})
		kept.Sequence = saved.Sequence // so that the next checkpoint says more than any saved mark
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

// flow has the reader prepare each batch while the one before is loaded.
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

// advance gives the task the position as it is, after so many more documents. It also gets better without any, when rows were passed over or another replica has caught up.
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
