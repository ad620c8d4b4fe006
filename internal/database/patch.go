package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/query/patch"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/storage"
)

// Patch changes a document with a script; see package patch. Do runs the script in advance on a
// snapshot, which yields a plan: the inputs that the script has read, and the writes that it wants
// to make. The writer (the committer) then only has to check that the inputs are unchanged, and
// apply the writes.
type Patch struct {
	In  patch.Request
	Out patch.Outcome

	runner       *patch.Runner
	plan         *patch.Plan      // made in advance, or by the writer if there was no valid plan
	hasEmptyPlan bool             // see dropEmptyPlan
	planErr      error            // why planning in advance failed
	schemaErr    error            // why that plan fails validation
	memoryBytes  int64            // what plan uses of the command's workspace
	writerBudget *patch.PlanState // the time budget in the writer, shared by all patches of one command
}

// planner is a command that has work to do before the writer's turn.
type planner interface {
	Command
	// makePlan does that work on the newest snapshots. planningBudget is the command's time budget
	// for that work, and also collects the writes of the commands planned so far. writerBudget is
	// the budget that the command will have in the writer.
	makePlan(ctx context.Context, db *DB, planningBudget, writerBudget *patch.PlanState) error
}

// asPlanner returns cmd as a planner if it has scripts to run.
func asPlanner(cmd Command) (planner, bool) {
	p, ok := cmd.(planner)
	if b, isBatch := cmd.(*Batch); isBatch {
		ok = b.hasPlanners()
	}
	return p, ok
}

// doPlanned is Do for a command with scripts. The data that the scripts read may change before the
// writer's turn, in which case the writer runs them again itself. If that takes too long, the
// command fails in the writer, and doPlanned plans it again.
func (db *DB) doPlanned(ctx context.Context, cmd Command, p planner) error {
	run := newPlannedRun(ctx)
	defer run.finish(cmd)
	for attempt := 1; ; attempt++ {
		err := run.retryWithMemory(ctx, func() error {
			defer forEachPatch(cmd, (*Patch).releasePlan)
			if err := p.makePlan(ctx, db, &run.planning, &run.writer); err != nil {
				return err
			}
			if err := run.reserveCommit(cmd); err != nil {
				return err
			}
			return db.commit(ctx, cmd)
		})
		slow, isSlow := errors.AsType[*SlowPatchError](err)
		if !isSlow {
			return err
		}
		if attempt == planAttemptsMax {
			// A script that also fails on the snapshot is best described by its own error.
			return cmp.Or(slow.planErr, err)
		}
	}
}

// plannedRun holds the time and the memory of a command with scripts.
type plannedRun struct {
	planning, writer patch.PlanState
	memory           script.Workspace
}

func newPlannedRun(ctx context.Context) *plannedRun {
	return &plannedRun{memory: script.NewWorkspace(memory.FromContext(ctx))}
}

// retryWithMemory calls attempt with new budgets. Neither scripts nor the writer can wait for memory, so
// if attempt lacks some, retryWithMemory waits for it while it holds none, and calls attempt again.
func (r *plannedRun) retryWithMemory(ctx context.Context, attempt func() error) error {
	return r.memory.Retry(ctx, func() error {
		r.planning = patch.PlanState{TimeLeft: scriptsTimeMax, Memory: &r.memory}
		r.writer = patch.PlanState{TimeLeft: writerScriptsTimeMax, Urgent: true, Memory: &r.memory}
		err := attempt()
		r.planning = patch.PlanState{} // It refers to the planned documents.
		return err
	})
}

// reserveCommit reserves the second half of CommitBytes, as far as the account's limit allows. Documents
// are often compressed in the writer, so only the first half is a reason to refuse them; see runScript.
func (r *plannedRun) reserveCommit(cmd Command) error {
	var n int64
	forEachPatch(cmd, func(c *Patch) {
		if c.plan != nil {
			n += CommitBytes(c.plan.StoredBytes()) / 2
		}
	})
	err := r.memory.UseBriefly(n)
	if err != nil && !memory.IsBusy(err) {
		return r.memory.UseBriefly(r.memory.AvailableBytes())
	}
	return err
}

// finish releases the memory, except that of documents in the outcomes, which lasts as long as the request.
func (r *plannedRun) finish(cmd Command) {
	var n int64
	forEachPatch(cmd, func(c *Patch) { n += int64(len(c.Out.Modified) + len(c.Out.Original)) })
	r.memory.Rewind(n)
	r.memory.Trim()
}

func forEachPatch(cmd Command, fn func(*Patch)) {
	switch cmd := cmd.(type) {
	case *Patch:
		fn(cmd)
	case *Batch:
		for _, inner := range cmd.Commands {
			forEachPatch(inner, fn)
		}
	}
}

// releasePlan releases the plan of a patch that has been committed or rejected.
func (c *Patch) releasePlan() {
	c.hasEmptyPlan = false
	if c.plan != nil {
		c.plan.Release()
		c.plan = nil
	}
}

// dropEmptyPlan frees a plan that has found no document. The writer makes it again as fast as it checks it.
func (c *Patch) dropEmptyPlan() {
	if c.plan != nil && c.plan.Status() == patch.DocumentDoesNotExist {
		workspace := c.writerBudget.Memory
		workspace.Rewind(workspace.UsedBytes() - c.memoryBytes)
		c.plan, c.memoryBytes = nil, 0
		c.hasEmptyPlan = true
	}
}

// runScript replaces c.plan with a plan for tx, and accounts for it and for half of its commit.
func (c *Patch) runScript(ctx context.Context, tx storage.Tx, state *patch.PlanState) error {
	othersBytes := state.Memory.UsedBytes() - c.memoryBytes
	state.Memory.Rewind(othersBytes)
	c.plan, c.memoryBytes = nil, 0
	plan, err := c.runner.Plan(ctx, tx, &c.In, state)
	state.Memory.Rewind(othersBytes)
	if err != nil {
		return err
	}
	n := plan.RetainedBytes() + CommitBytes(plan.StoredBytes())/2
	if err := state.Memory.Use(n); err != nil {
		return err
	}
	c.plan, c.memoryBytes = plan, n
	return nil
}

// makePlan runs the script on the newest snapshot. It records the planned document writes in
// planningBudget, so that later patches of the same Batch see them.
func (c *Patch) makePlan(ctx context.Context, db *DB, planningBudget, writerBudget *patch.PlanState) error {
	c.runner, c.writerBudget = &db.patches, writerBudget
	c.plan, c.memoryBytes = nil, 0
	c.planErr = db.View(func(tx *storage.ReadTx) error {
		tx.SetReserver(planningBudget)
		return c.runScript(ctx, tx, planningBudget)
	})
	if c.planErr != nil {
		return c.planErr
	}
	c.schemaErr = c.plan.Validate(ctx, db.store)
	planningBudget.RecordPlan(c.plan)
	return nil
}

// DryRunPatch sets c.Out to what the patch would do, without writing anything. Only the writer can
// check unique constraints. While it is unavailable, DryRunPatch skips that check, because a dry run
// must work wherever reads do.
func (db *DB) DryRunPatch(ctx context.Context, c *Patch) error {
	run := newPlannedRun(ctx)
	defer run.finish(c)
	return run.retryWithMemory(ctx, func() error {
		if err := c.makePlan(ctx, db, &run.planning, &run.writer); err != nil {
			return err
		}
		// Applying the plan would report a change vector that the document never gets.
		planned := c.plan.Outcome()
		defer func() { c.Out, c.plan = planned, nil }()
		checker := newUniqueChecker(db)
		if c.schemaErr != nil || len(checker.Indexes) == 0 {
			return c.schemaErr
		}
		if err := run.reserveCommit(c); err != nil {
			return err
		}
		err := db.DryRun(ctx, uniqueCheckedCommand{Command: c, checker: &checker})
		if isWriterUnavailable(err) {
			return nil
		}
		return err
	})
}

// isWriterUnavailable reports whether err is about the state of the writer, and not about the patch.
// A lack of memory does not count, because retryWithMemory waits for it.
func isWriterUnavailable(err error) bool {
	_, isSlow := errors.AsType[*SlowPatchError](err)
	return isSlow || err != nil && fault.Of(err) == fault.Unavailable && !memory.IsBusy(err)
}

// Run applies the patch. It must be called through Do, which prepares the patch.
func (c *Patch) Run(tx *storage.WriteTx, store *bundle.Store) error {
	var valid bool
	var err error
	if c.plan != nil {
		valid, err = c.plan.IsValid(tx, store)
	}
	if err == nil && !valid {
		if fault.Of(c.schemaErr) == fault.TooLarge {
			return c.schemaErr // A new plan would make the writer spend the same budget again.
		}
		err = c.replan(tx)
	}
	if err != nil {
		return err
	}
	c.Out, err = c.plan.Apply(tx, store)
	c.dropEmptyPlan()
	return err
}

// replan runs the script on the current state in the writer, which blocks all other writes. If the
// writer's budget runs out, replan returns a *SlowPatchError, which makes doPlanned try again.
func (c *Patch) replan(tx *storage.WriteTx) error {
	err := c.runScript(context.Background(), tx, c.writerBudget)
	if err != nil && c.writerBudget.TimeLeft <= 0 {
		return &SlowPatchError{ID: c.In.ID, planErr: c.planErr}
	}
	return err
}

// SizeBytes implements Command.
func (c *Patch) SizeBytes() int {
	if c.plan != nil {
		return c.plan.SizeBytes()
	}
	if c.hasEmptyPlan {
		return 0
	}
	return c.In.SizeBytes()
}

// Traits implements Command.
func (c *Patch) Traits() Traits { return Ordinary }

// hasPlanners reports whether any command in the Batch is a planner.
func (b *Batch) hasPlanners() bool {
	for _, cmd := range b.Commands {
		if _, ok := asPlanner(cmd); ok {
			return true
		}
	}
	return false
}

// makePlan plans each patch of the Batch in turn, taking into account the documents that earlier
// puts, deletes and patches write. A plan that other kinds of commands make invalid is redone in
// the writer. Most planning errors are also left to the writer, because an earlier command may
// change what the script reads, or be rejected first.
func (b *Batch) makePlan(ctx context.Context, db *DB, planningBudget, writerBudget *patch.PlanState) error {
	limit := cmp.Or(db.options.PlannedBytesMax, math.MaxInt64)
	if b.PlannedBytesMax > 0 {
		limit = min(limit, b.PlannedBytesMax)
	}
	var plannedBytes int64
	for i, cmd := range b.Commands {
		switch cmd := cmd.(type) {
		case *Put:
			planningBudget.RecordWrite(cmd.In.ID, cmd.In.Data)
		case *Delete:
			planningBudget.RecordWrite(cmd.ID, nil)
		case planner:
			if err := cmd.makePlan(ctx, db, planningBudget, writerBudget); ctx.Err() != nil || isPermanentScriptError(err) {
				return err
			}
			plannedBytes += int64(cmd.SizeBytes())
			if c, ok := cmd.(*Patch); ok {
				c.dropEmptyPlan()
			}
			if plannedBytes > limit {
				return &PatchOutputError{LimitBytes: limit, Position: i}
			}
		}
	}
	return nil
}

// isPermanentScriptError reports whether a script fails regardless of what it reads, or has
// exceeded the time or memory that the writer would give it.
func isPermanentScriptError(err error) bool {
	_, isParse := errors.AsType[*script.ParseError](err)
	_, isLimit := errors.AsType[*script.LimitError](err)
	return isParse || isLimit || memory.IsRefusal(err)
}

// PatchOutputError reports that the patches of a Batch would write too much. Nothing was written.
type PatchOutputError struct {
	LimitBytes int64
	Position   int // in Batch.Commands, of the first patch that did not fit
}

func (e *PatchOutputError) Kind() fault.Kind { return fault.TooLarge }

func (e *PatchOutputError) Error() string {
	return fmt.Sprintf("the patches of one transaction write more than %d MiB: use smaller transactions", e.LimitBytes>>20)
}

// SlowPatchError reports a script that had to run again in the writer because its inputs had
// changed, and that was too slow to run there. Nothing was written.
type SlowPatchError struct {
	ID      string
	planErr error // the error of the script on the snapshot, if it failed there
}

func (e *SlowPatchError) Kind() fault.Kind { return fault.Timeout }

func (e *SlowPatchError) Error() string {
	return fmt.Sprintf("patch of document %s: other writes keep changing what the script reads, so the scripts of this request are limited to %s in total: "+
		"make the script faster", e.ID, writerScriptsTimeMax)
}

// Scripts returns the database's script engine, which may be nil, and the limits for its scripts.
func (db *DB) Scripts() (*script.Engine, script.Limits) {
	return db.options.Scripts, db.options.ScriptLimits
}
