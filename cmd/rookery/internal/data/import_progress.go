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
	// importOutcomeWait is how long the server gets to finish its last transaction after an interruption.
	importOutcomeWait = 5 * time.Second
	// importSilentPollsMax is how often in a row the server may be unreachable while the upload stands still.
	importSilentPollsMax = 4
)

// importWatch keeps the last report of a running import: if the server dies, nobody else can tell how far it came.
type importWatch struct {
	db   cli.Remote
	id   url.Values
	stop func() // ends the watching, and waits for it
	last importReport
}

// watchImport calls lost if the server is gone: a request that waits for standard input would not notice.
func watchImport(ctx context.Context, db cli.Remote, id string, file *progressReader, lost func(error)) *importWatch {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	w := &importWatch{db: db, id: url.Values{"id": {id}}, stop: func() { cancel(); watching.Wait() }}
	watching.Go(func() {
		for silent, sent := 0, int64(0); pause(ctx, cli.OperationPollMax); sent = file.done.Load() {
			_, err := w.poll(ctx)
			if _, answered := errors.AsType[*cli.RemoteError](err); err == nil || answered || file.done.Load() != sent {
				silent = 0
			} else if silent++; silent == importSilentPollsMax {
				lost(err)
			}
		}
	})
	return w
}

func (w *importWatch) poll(ctx context.Context) (ended bool, err error) {
	var state struct {
		Status           string
		Progress, Result importReport
	}
	if err := w.db.Get(ctx, "/operations/state", w.id, &state); err != nil {
		return false, err
	}
	if state.Status == "Completed" {
		w.last = state.Result
	} else if state.Progress.Mark != "" {
		w.last = state.Progress
	}
	return state.Status != "InProgress", nil
}

// outcome ends an import whose request has failed, after stop. Unless its report is final, more may have been written than it says.
func (w *importWatch) outcome(ctx context.Context) (last *importReport, final bool) {
	ctx, cancel := context.WithTimeout(ctx, importOutcomeWait)
	defer cancel()
	_ = cli.Operation{Remote: w.db}.Cancel(ctx, w.id) // if the server is gone, so is the import
	for {
		if ended, err := w.poll(ctx); ended || err != nil || !pause(ctx, cli.OperationPollMin) {
			return &w.last, ended
		}
	}
}

// pause waits for a while; it is false when ctx has ended.
func pause(ctx context.Context, while time.Duration) bool {
	select {
	case <-time.After(while):
		return true
	case <-ctx.Done():
		return false
	}
}

// progressReader shows how much was read.
type progressReader struct {
	from  io.Reader
	total int64
	done  atomic.Int64

	mu       sync.Mutex    // guards progress: a request can end while its body is still being read
	progress *cli.Progress // nil after end
}

func (r *progressReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	r.mu.Lock()
	defer r.mu.Unlock()
	if done := r.done.Add(int64(n)); r.total > 0 && r.progress != nil {
		r.progress.Update(done, r.total)
	}
	return n, err
}

func (r *progressReader) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.progress != nil {
		r.progress.End()
		r.progress = nil
	}
}

// endProgress takes the bar of a file away, before a report is printed.
func endProgress(file io.Reader) {
	if shown, ok := file.(*progressReader); ok {
		shown.end()
	}
}
