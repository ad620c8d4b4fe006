package main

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
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// How often an operation is asked for its state: soon at first, as most are short.
const (
	operationPollMin = 10 * time.Millisecond
	operationPollMax = 250 * time.Millisecond
)

// node returns the node of a database, for the routes outside of databases.
func (d remoteDatabase) node() remoteDatabase {
	if d.name == "" {
		return d
	}
	return remoteDatabase{base: d.base[:strings.LastIndex(d.base, "/databases/")]}
}

// adminOfServer returns the path of a route that a database has, too: that of the server begins with /admin.
func (d remoteDatabase) adminOfServer(path string) string {
	if d.name == "" {
		return "/admin" + path
	}
	return path
}

// remoteOperation is a request that starts an operation.
type remoteOperation struct {
	name   string // for people: "backup"
	on     remoteDatabase
	method string // POST if empty
	path   string
	params url.Values
	body   any
}

const inProgress = "InProgress"

var errCanceled = errors.New("canceled")

type operationState struct {
	Status   string
	Progress operationProgress
	Result   json.RawMessage
}

// operationProgress has the names under which the kinds of operations count.
type operationProgress struct{ Bytes, DoneBytes, TotalBytes, Processed, Total, GlobalProgress, GlobalTotal int64 }

func (p operationProgress) part() (done, total int64) {
	if p.TotalBytes > 0 {
		return cmp.Or(p.DoneBytes, p.Bytes), p.TotalBytes
	}
	return cmp.Or(p.Processed, p.GlobalProgress), cmp.Or(p.Total, p.GlobalTotal)
}

// start returns the ID of the operation.
func (o remoteOperation) start(ctx context.Context) (string, error) {
	var begun struct{ OperationID json.Number }
	err := o.on.exchange(ctx, cmp.Or(o.method, http.MethodPost), o.path, o.params, o.body, &begun)
	return begun.OperationID.String(), err
}

// run starts the operation, shows its progress, and decodes its result. An interrupt cancels it.
func (o remoteOperation) run(cmd *cobra.Command, result any) error {
	id, err := o.start(cmd.Context())
	if err != nil {
		return err
	}
	interrupted, stop := signal.NotifyContext(cmd.Context(), os.Interrupt)
	defer stop()
	context.AfterFunc(interrupted, stop) // a second interrupt ends the command at once
	return o.wait(cmd, id, interrupted.Done(), result)
}

// wait shows the progress of an operation until it ends. It kills the operation when cancel is closed, which may be nil.
func (o remoteOperation) wait(cmd *cobra.Command, operationID string, cancel <-chan struct{}, result any) error {
	id := url.Values{"id": {operationID}}
	shown := newProgress(cmd.ErrOrStderr(), o.name, time.Now)
	defer shown.end()
	for pause := operationPollMin; ; pause = min(2*pause, operationPollMax) {
		if ended, err := o.poll(cmd.Context(), id, shown, result); ended || err != nil {
			return err
		}
		select {
		case <-time.After(pause):
		case <-cancel:
			cancel = nil
			if err := o.kill(cmd.Context(), id); err != nil {
				return fmt.Errorf("the %s continues on the server: %w", o.name, err)
			}
		}
	}
}

func (o remoteOperation) poll(ctx context.Context, id url.Values, shown *progress, result any) (ended bool, err error) {
	var state operationState
	if err := o.on.get(ctx, "/operations/state", id, &state); err != nil {
		return false, fmt.Errorf("the outcome of the %s is unknown: %w", o.name, err)
	}
	switch state.Status {
	case inProgress:
		shown.update(state.Progress.part())
		return false, nil
	case "Completed":
		return true, json.Unmarshal(state.Result, result)
	case "Canceled":
		return true, fmt.Errorf("the %s was %w", o.name, errCanceled)
	}
	var failed struct{ Message string }
	_ = json.Unmarshal(state.Result, &failed) // without a message it has failed all the same
	return true, fmt.Errorf("the %s failed: %s", o.name, oneLine(failed.Message))
}

func (o remoteOperation) kill(ctx context.Context, id url.Values) error {
	return o.on.exchange(ctx, http.MethodPost, o.on.adminOfServer("/operations/kill"), id, nil, nil)
}
