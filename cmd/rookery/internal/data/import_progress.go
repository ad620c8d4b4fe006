package data

import (
	"context"
	"errors"
	"io"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
)

const (
	// importEndTimeout is how long the command waits for the server to finish its last transaction
	// after an interruption.
	importEndTimeout = 5 * time.Second
	// importFailedPollsMax is the number of consecutive failed polls after which the server is
	// considered lost. A poll fails if the server is unreachable and the upload has made no
	// progress.
	importFailedPollsMax = 4
)

// importWatcher polls a running import and keeps its latest report. If the server dies, that report
// is the only record of how far the import got.
type importWatcher struct {
	db cli.Remote
	// idParams holds the URL parameter with the ID of the import's operation.
	idParams   url.Values
	stop       func() // stops the polling goroutine and waits for it
	lastReport importReport
}

// watchImport starts polling the import with the given operation ID. It calls onServerLost if the
// server becomes unreachable, which the upload request would not notice while it is blocked on
// standard input.
//
// The upload request reads the file through the given progressReader. The server counts as
// reachable if it responds to a poll, even with an error, or if the request has read more of the
// file since the previous poll.
func watchImport(ctx context.Context, db cli.Remote, id string, content *progressReader, onServerLost func(error)) *importWatcher {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	w := &importWatcher{db: db, idParams: url.Values{"id": {id}}, stop: func() { cancel(); wg.Wait() }}
	wg.Go(func() {
		for failedPolls, prevBytesRead := 0, int64(0); sleep(ctx, cli.OperationPollMax); prevBytesRead = content.bytesRead.Load() {
			_, err := w.poll(ctx)
			if _, responded := errors.AsType[*cli.RemoteError](err); err == nil || responded || content.bytesRead.Load() != prevBytesRead {
				failedPolls = 0
			} else if failedPolls++; failedPolls == importFailedPollsMax {
				onServerLost(err)
			}
		}
	})
	return w
}

// poll fetches the state of the operation, updates w.lastReport from it, and reports whether the
// import has ended. It ignores an intermediate report that has no marker (Mark, the position in the
// file up to which everything is written), because such a report says nothing about how far the
// import got.
func (w *importWatcher) poll(ctx context.Context) (ended bool, err error) {
	var state struct {
		Status           string
		Progress, Result importReport
	}
	if err := w.db.Get(ctx, "/operations/state", w.idParams, &state); err != nil {
		return false, err
	}
	if state.Status == "Completed" {
		w.lastReport = state.Result
	} else if state.Progress.Mark != "" {
		w.lastReport = state.Progress
	}
	return state.Status != "InProgress", nil
}

// cancelAndWait cancels an import whose request has failed, waits for it to end, and returns its
// latest report. Call it after w.stop. If final is false, the end of the import was not observed,
// and the server may have written more than the report shows.
func (w *importWatcher) cancelAndWait(ctx context.Context) (lastReport *importReport, final bool) {
	ctx, cancel := context.WithTimeout(ctx, importEndTimeout)
	defer cancel()
	// Ignore the error: if the server is down, the import has ended too.
	_ = cli.Operation{Remote: w.db}.Cancel(ctx, w.idParams)
	for {
		if ended, err := w.poll(ctx); ended || err != nil || !sleep(ctx, cli.OperationPollMin) {
			return &w.lastReport, ended
		}
	}
}

// sleep waits for d. It returns false if ctx is canceled first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// progressReader wraps a reader, and shows in a progress bar how much of it has been read.
type progressReader struct {
	src io.Reader
	// total is the size of src in bytes. If it is 0, no progress is shown.
	total     int64
	bytesRead atomic.Int64

	mu  sync.Mutex    // mu guards bar, because a request can end while its body is still being read.
	bar *cli.Progress // nil after end() has been called
}

func (r *progressReader) Read(p []byte) (int, error) {
	n, err := r.src.Read(p)
	r.mu.Lock()
	defer r.mu.Unlock()
	if done := r.bytesRead.Add(int64(n)); r.total > 0 && r.bar != nil {
		r.bar.Update(done, r.total)
	}
	return n, err
}

// end erases the progress bar and stops further updates. It may be called more than once.
func (r *progressReader) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.bar != nil {
		r.bar.End()
		r.bar = nil
	}
}

// endProgress erases the progress bar if content is a progressReader, so that a report can be
// printed.
func endProgress(content io.Reader) {
	if reader, ok := content.(*progressReader); ok {
		reader.end()
	}
}
