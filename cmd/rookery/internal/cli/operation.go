package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"time"

	"github.com/spf13/cobra"
)

// OperationPollMin and OperationPollMax bound the interval between polls of an operation. Polling
// starts fast because most operations are short.
const (
	OperationPollMin = 10 * time.Millisecond
	OperationPollMax = 250 * time.Millisecond
)

// Operation is a request that starts a long-running operation on a server.
type Operation struct {
	Name   string // the name in messages to the user, such as "backup"
	Remote Remote
	Method string // POST if empty
	Path   string
	Params url.Values
	Body   any
}

// StatusInProgress is the status of an operation that has not ended.
const StatusInProgress = "InProgress"

// ErrCanceled reports that an operation was canceled.
var ErrCanceled = errors.New("canceled")

// ErrFailed reports that an operation has failed after it started.
var ErrFailed = errors.New("failed")

// OperationState is the server's report on an operation.
type OperationState struct {
	Status   string
	Progress OperationProgress
	Result   json.RawMessage
}

// OperationProgress is the union of the progress counters of all kinds of operations. Each kind
// sets only some of them; Counts picks the ones that are set.
type OperationProgress struct{ Bytes, DoneBytes, TotalBytes, Processed, Total, GlobalProgress, GlobalTotal int64 }

// Counts returns the completed and the total work, in bytes if the operation reports them.
func (p OperationProgress) Counts() (done, total int64) {
	if p.TotalBytes > 0 {
		return cmp.Or(p.DoneBytes, p.Bytes), p.TotalBytes
	}
	return cmp.Or(p.Processed, p.GlobalProgress), cmp.Or(p.Total, p.GlobalTotal)
}

// Start starts the operation and returns its ID.
func (o Operation) Start(ctx context.Context) (string, error) {
	var started struct{ OperationID json.Number }
	err := o.Remote.SendJSON(ctx, cmp.Or(o.Method, http.MethodPost), o.Path, o.Params, o.Body, &started)
	return started.OperationID.String(), err
}

// Run starts the operation, shows its progress, and decodes its result. An interrupt cancels the
// operation.
func (o Operation) Run(cmd *cobra.Command, result any) error {
	id, err := o.Start(cmd.Context())
	if err != nil {
		return err
	}
	interrupted, stop := signal.NotifyContext(cmd.Context(), os.Interrupt)
	defer stop()
	// Restore default signal handling, so that a second interrupt kills the process.
	context.AfterFunc(interrupted, stop)
	return o.Wait(cmd, id, interrupted.Done(), result)
}

// Wait shows the progress of an operation until it ends, and decodes its result. If the cancel
// channel, which may be nil, is closed, Wait asks the server to cancel the operation, and keeps
// waiting for it to end. The error for a canceled operation wraps [ErrCanceled].
func (o Operation) Wait(cmd *cobra.Command, operationID string, cancel <-chan struct{}, result any) error {
	idParams := url.Values{"id": {operationID}}
	progress := NewProgress(cmd.ErrOrStderr(), o.Name, time.Now)
	defer progress.End()
	for interval := OperationPollMin; ; interval = min(2*interval, OperationPollMax) {
		if ended, err := o.poll(cmd.Context(), idParams, progress, result); ended || err != nil {
			return err
		}
		select {
		case <-time.After(interval):
		case <-cancel:
			cancel = nil
			if err := o.Cancel(cmd.Context(), idParams); err != nil {
				return fmt.Errorf("the %s continues on the server: %w", o.Name, err)
			}
		}
	}
}

// poll requests the state of the operation once. It updates progress if the operation is running,
// and decodes result if it has completed. Any status that it does not know means that the operation
// has failed.
func (o Operation) poll(ctx context.Context, idParams url.Values, progress *Progress, result any) (ended bool, err error) {
	var state OperationState
	if err := o.Remote.Get(ctx, "/operations/state", idParams, &state); err != nil {
		return false, fmt.Errorf("the outcome of the %s is unknown: %w", o.Name, err)
	}
	switch state.Status {
	case StatusInProgress:
		progress.Update(state.Progress.Counts())
		return false, nil
	case "Completed":
		return true, json.Unmarshal(state.Result, result)
	case "Canceled":
		return true, fmt.Errorf("the %s was %w", o.Name, ErrCanceled)
	}
	var failure struct{ Message string }
	_ = json.Unmarshal(state.Result, &failure) // The operation has failed even if the result has no message.
	return true, fmt.Errorf("the %s %w: %s", o.Name, ErrFailed, OneLine(failure.Message))
}

// Cancel asks the server to cancel an operation. The query parameters in idParams contain the
// operation's ID.
func (o Operation) Cancel(ctx context.Context, idParams url.Values) error {
	return o.Remote.SendJSON(ctx, http.MethodPost, o.Remote.ScopedPath("/operations/kill"), idParams, nil, nil)
}
