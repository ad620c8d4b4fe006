package main

import (
	"cmp"
	"context"
	"encoding/json"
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

// remoteOperation is a request that starts an operation.
type remoteOperation struct {
	name   string // for people: "backup"
	on     remoteDatabase
	path   string
	params url.Values
	body   any
}

// run starts the operation, shows its progress, and decodes its result. An interrupt cancels it.
func (o remoteOperation) run(cmd *cobra.Command, result any) error {
	var begun struct{ OperationID json.Number }
	if err := o.on.exchange(cmd.Context(), http.MethodPost, o.path, o.params, o.body, &begun); err != nil {
		return err
	}
	id := url.Values{"id": {begun.OperationID.String()}}
	interrupted, stop := signal.NotifyContext(cmd.Context(), os.Interrupt)
	defer stop()
	shown := newProgress(cmd.ErrOrStderr(), o.name, time.Now)
	defer shown.end()
	for pause, cancel := operationPollMin, interrupted.Done(); ; pause = min(2*pause, operationPollMax) {
		if ended, err := o.poll(cmd.Context(), id, shown, result); ended || err != nil {
			return err
		}
		select {
		case <-time.After(pause):
		case <-cancel:
			stop() // a second interrupt ends the command at once
			cancel = nil
			if err := o.kill(cmd.Context(), id); err != nil {
				return fmt.Errorf("the %s continues on the server: %w", o.name, err)
			}
		}
	}
}

func (o remoteOperation) poll(ctx context.Context, id url.Values, shown *progress, result any) (ended bool, err error) {
	var state struct {
		Status   string
		Progress struct{ Bytes, DoneBytes, TotalBytes int64 }
		Result   json.RawMessage
	}
	if err := o.on.get(ctx, "/operations/state", id, &state); err != nil {
		return false, fmt.Errorf("the outcome of the %s is unknown: %w", o.name, err)
	}
	switch state.Status {
	case "InProgress":
		shown.update(cmp.Or(state.Progress.DoneBytes, state.Progress.Bytes), state.Progress.TotalBytes)
		return false, nil
	case "Completed":
		return true, json.Unmarshal(state.Result, result)
	case "Canceled":
		return true, fmt.Errorf("the %s was canceled", o.name)
	}
	var failed struct{ Message string }
	_ = json.Unmarshal(state.Result, &failed) // without a message it has failed all the same
	return true, fmt.Errorf("the %s failed: %s", o.name, oneLine(failed.Message))
}

func (o remoteOperation) kill(ctx context.Context, id url.Values) error {
	path := "/operations/kill"
	if o.on.name == "" {
		path = "/admin" + path
	}
	return o.on.exchange(ctx, http.MethodPost, path, id, nil, nil)
}
