package queuesink

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// DryRun describes what a script would do with a message.
type DryRun struct {
	Commands []Command
	Output   []string // lines printed by console.log
	Error    *Failure
}

// Command is one write of a DryRun.
type Command struct {
	Type     string            // PUT or DELETE; for document extensions, the name of the script function
	ID       string            `json:"Id"`
	Document json.RawMessage   `json:",omitempty"`
	Args     []json.RawMessage `json:",omitempty"` // the function's arguments after the document
}

// Failure describes why a message would become a dead letter.
type Failure struct {
	Message      string
	Line, Column int
}

// Try runs a script for a message on a snapshot, without writing anything. A failure that is caused
// by the message or the script is reported in DryRun.Error. The returned error is for failures of
// the node.
func Try(ctx context.Context, o Options, s *Script, m *consume.Message) (DryRun, error) {
	dryRun := DryRun{Commands: []Command{}, Output: []string{}}
	var plan *patch.Plan
	workspace := script.NewWorkspace(memory.FromContext(ctx)) // It covers the result until the request ends.
	err := workspace.Retry(ctx, func() error {
		state := &patch.PlanState{TimeLeft: scriptTimeMax, Memory: &workspace}
		return o.DB.View(func(tx *storage.ReadTx) (err error) {
			tx.SetReserver(state)
			plan, err = o.newProgram(s).plan(ctx, tx, m, state)
			return err
		})
	})
	if err != nil {
		if !isMessageFault(err) {
			return dryRun, fmt.Errorf("run script %q: %w", s.Name, err)
		}
		dryRun.Error = &Failure{Message: err.Error()}
		if thrown, ok := errors.AsType[*script.ScriptError](err); ok {
			dryRun.Error.Line, dryRun.Error.Column, dryRun.Output = thrown.Line, thrown.Col, append(dryRun.Output, thrown.Output...)
		}
		return dryRun, nil
	}
	outcome := plan.Outcome()
	dryRun.Output = append(dryRun.Output, outcome.Output...)
	// puts holds the documents that the script puts, in the order of the "put" entries of
	// outcome.Actions. Unlike those entries, these writes have the server-generated IDs.
	var puts []*patch.Write
	for w := range plan.Writes() {
		if w.Data != nil {
			puts = append(puts, w)
		}
	}
	for _, a := range outcome.Actions {
		c := Command{Type: a.Name}
		if len(a.Args) > 0 && a.Args[0] != nil {
			c.ID = a.Args[0].Root().Str()
		}
		switch {
		case a.Name == "put" && len(puts) > 0:
			c, puts = Command{Type: "PUT", ID: puts[0].ID, Document: puts[0].Data.Text()}, puts[1:]
		case a.Name == "del":
			c.Type = "DELETE"
		default:
			for _, arg := range a.Args[min(1, len(a.Args)):] {
				if c.Args = append(c.Args, nil); arg != nil {
					c.Args[len(c.Args)-1] = arg.Text()
				}
			}
		}
		dryRun.Commands = append(dryRun.Commands, c)
	}
	return dryRun, nil
}
