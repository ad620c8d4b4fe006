package transfer

import (
	"context"
	"errors"
	"slices"

	"github.com/rookerydb/rookery/internal/base/memory"
	"github.com/rookerydb/rookery/internal/base/mutation"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// committer writes batches in its own goroutine, one at a time and in order.
type committer struct {
	importer *importer
	isDump   bool
	batches  chan *batch   // unbuffered, so a batch is accepted only when the previous one is durable
	done     chan struct{} // closed when the goroutine has exited
	err      error         // why the goroutine exited early; read only after done

	// The fields below are owned by the goroutine until done is closed.

	tally    tally
	outcomes outcomeCounter
	rejected idSet
	file     fileState
	// mark is the marker up to which everything has been written.
	mark     dump.Mark
	progress dump.Progress
}

func startCommitter(ctx context.Context, imp *importer) *committer {
	c := &committer{importer: imp, batches: make(chan *batch), done: make(chan struct{}), mark: imp.options.ResumeFrom}
	c.isDump = imp.file.Format() == dump.Dump
	go func() {
		defer close(c.done)
		for b := range c.batches {
			if b == nil {
				continue
			}
			memory.CollectBefore(database.CommitBytes(int64(b.sizeBytes)))
			c.err = c.commit(ctx, b)
			b.entries = nil
			b.memory.Release()
			if c.err != nil {
				return
			}
			imp.report(c.currentReport("Importing."))
		}
	}()
	return c
}

// errStopped signals to the reading goroutine that the committer has exited. The cause is in
// committer.err.
var errStopped = errors.New("the import was stopped")

// submit waits for the previous batch to be written, and hands over the next one, unless b is nil.
func (c *committer) submit(b *batch) error {
	select {
	case c.batches <- b:
		return nil
	case <-c.done:
		return errStopped
	}
}

// close waits for the last batch, and returns the error that stopped the committer, if any.
func (c *committer) close() error {
	close(c.batches)
	<-c.done
	return c.err
}

func (c *committer) currentReport(message string) Report {
	r := c.tally.report(message)
	r.Mark, r.FileBytes, r.TextBytes, r.TotalBytes = c.marker(), c.progress.FileBytes, c.progress.TextBytes, c.progress.TotalBytes
	r.DryRun, r.FileReport, r.Outcomes = c.importer.options.DryRun, c.file.FileReport, c.outcomes.Outcomes
	r.Notes = slices.Concat(c.file.notes, r.Notes)
	if c.importer.restore == nil { // A restore excludes items that it gets from other files.
		r.Notes = append(r.Notes, c.tally.exclusions.notes()...)
	}
	r.LeftOut, r.Strict = c.leftOut(), c.importer.options.Strict
	r.Warnings = slices.Concat(c.file.warnings, c.outcomes.warnings(r.SuggestedCollection))
	return r
}

// commit writes a batch. It first tries to write all database items in one transaction, and the
// compare-exchange values in bulk.
//
// Some items may remain, because a faulty item aborted the bulk write or because they need their
// own cluster commands. They are then written one by one in file order. The import thus stops
// exactly at the first problem beyond the limit, with everything before it written.
//
// mutation.ReportImportEarly is a deliberate bug that only mutation tests enable.
func (c *committer) commit(ctx context.Context, b *batch) error {
	c.tally.merge(b)
	c.file = b.file
	if mutation.Is(mutation.ReportImportEarly) {
		c.mark = b.mark
		c.importer.report(c.currentReport("Importing."))
	}
	entries := c.truncateAtProblemLimit(b.entries)
	if err := c.restoreGuards(ctx, entries); err != nil {
		return err
	}
	if err := c.writeBatch(ctx, entries); err != nil && !isItemFault(err) {
		return err
	}
	for i := range entries {
		if err := c.writeOne(ctx, &entries[i]); err != nil {
			return err
		}
	}
	c.mark, c.progress = b.mark, b.progress
	return nil
}

// restoreGuards creates the atomic guards that entries need. An atomic guard is a compare-exchange
// value that exists for each document that a cluster-wide transaction has written (see
// values.GuardPrefix). The guards are created before their documents, because a guard without a
// document is harmless if the import stops in between.
func (c *committer) restoreGuards(ctx context.Context, entries []entry) error {
	var guards []values.MissingGuard
	for i := range entries {
		if id := entries[i].guardID; id != "" {
			guards = append(guards, values.MissingGuard{ID: id})
		}
	}
	imp := c.importer
	if len(guards) == 0 || imp.options.DryRun {
		return nil
	}
	return values.RestoreGuards(ctx, imp.db.Name(), guards, imp.cluster.Propose)
}

// truncateAtProblemLimit drops the entries after the invalid item that exceeds the problem limit,
// since the import stops at that item.
func (c *committer) truncateAtProblemLimit(entries []entry) []entry {
	count := c.tally.problemCount
	for i := range entries {
		if entries[i].problem == nil {
			continue
		}
		if count++; !c.isWithinProblemLimit(count) {
			return entries[:i+1]
		}
	}
	return entries
}

// isWithinProblemLimit reports whether the import continues after the given number of problems.
func (c *committer) isWithinProblemLimit(count int64) bool {
	o := &c.importer.options
	return count <= o.ProblemsMax || o.SkipCorruptedData || o.DryRun
}

// recordProblem counts an item's problem. If that exceeds the limit, it returns a
// *TooManyProblemsError and sets the marker to the start of the item.
func (c *committer) recordProblem(e *entry) error {
	c.tally.addProblem(e.kind, *e.problem)
	c.recordRejection(e)
	if !c.isWithinProblemLimit(c.tally.problemCount) {
		c.mark = e.startMark
		return &TooManyProblemsError{Last: *e.problem, Count: c.tally.problemCount}
	}
	return nil
}

// writeBatch writes the entries that can be written in bulk: database commands and compare-exchange
// values. After an error caused by an item, the rest is left for writeOne.
func (c *committer) writeBatch(ctx context.Context, entries []entry) error {
	var commands, exchanges []*entry
	for i := range entries {
		e := &entries[i]
		switch isOrphan, err := c.hasRejectedOwner(e); {
		case e.problem != nil:
			c.recordRejection(e)
		case isOrphan || err != nil: // writeOne reports it
		case e.command != nil:
			commands = append(commands, e)
		case e.compareExchange != nil:
			exchanges = append(exchanges, e)
		}
	}
	if len(commands) > 0 {
		if err := c.writeCommands(ctx, commands); err != nil {
			return err
		}
		c.markWritten(commands...)
	}
	for part := range slices.Chunk(exchanges, exchangesMax) {
		if err := c.writeCompareExchange(ctx, part); err != nil {
			return err
		}
		c.markWritten(part...)
	}
	return nil
}

// writeOne writes an entry that writeBatch has not written, or records its problem. It returns an
// error only if the import must stop.
func (c *committer) writeOne(ctx context.Context, e *entry) error {
	isOrphan, err := c.hasRejectedOwner(e)
	switch {
	case e.done:
		return nil
	case e.problem != nil:
		return c.recordProblem(e)
	case err != nil: // This becomes the item's problem below.
	case isOrphan:
		c.skipOrphan(e)
		return nil
	case e.command != nil:
		err = c.writeCommands(ctx, []*entry{e})
		if errors.As(err, new(*docstore.CollectionMismatchError)) && e.useFallbackID() {
			err = c.writeCommands(ctx, []*entry{e})
		}
	case e.compareExchange != nil:
		err = c.writeCompareExchange(ctx, []*entry{e})
	case e.clusterOp != nil && !c.importer.options.DryRun:
		err = e.clusterOp()
	}
	if err == nil {
		c.markWritten(e)
		return nil
	}
	// RavenDB accepts some time series that Rookery does not, and the user cannot correct a segment.
	if e.kind == dump.TimeSeries && c.file.Origin == dump.RavenDB.String() && isItemFault(err) {
		err = &skippedError{"a time series segment of", e.id, err}
	}
	if skipped, ok := errors.AsType[*skippedError](err); ok {
		c.tally.counts[e.kind].SkippedCount++
		c.tally.omit("%v", skipped)
		return nil
	}
	if !isItemFault(err) {
		return err
	}
	e.problem = e.newProblem(rejectionReason(err))
	return c.recordProblem(e)
}

// writeCommands runs the database commands of entries in one transaction, so either all of them
// take effect or none does.
func (c *committer) writeCommands(ctx context.Context, entries []*entry) error {
	if c.importer.options.DryRun {
		return c.dryRunWrite(ctx, entries)
	}
	batchCmd := database.Batch{Commands: make([]database.Command, len(entries))}
	for i, e := range entries {
		batchCmd.Commands[i] = e.command
	}
	return c.importer.db.Do(ctx, &batchCmd)
}

func (c *committer) writeCompareExchange(ctx context.Context, entries []*entry) error {
	if c.importer.options.DryRun {
		return nil
	}
	writes := make([]values.ExchangeWrite, len(entries))
	for i, e := range entries {
		writes[i] = *e.compareExchange
	}
	return c.importer.putCompareExchange(ctx, writes)
}

// markWritten counts entries as written, and notes the parts of them that were skipped.
func (c *committer) markWritten(entries ...*entry) {
	for _, e := range entries {
		e.done = true
		c.tally.counts[e.kind].WrittenCount++
		switch cmd := e.command.(type) {
		case *database.Restore:
			c.outcomes.count(e, cmd)
			c.noteMissingAttachments(e, cmd.Missing)
		case *foreignDelete:
			c.tally.counts[e.kind].WrittenCount--
			c.tally.counts[e.kind].SkippedCount++
			if cmd.skipped {
				c.tally.omit("the deletion of %q was skipped: the stored document has another collection, or an ID in another case", e.id)
			}
		case *database.RestoreRevision:
			c.noteMissingAttachments(e, cmd.Missing)
		case *database.RestoreCounters:
			c.noteConflictSkip(e, cmd.InConflict)
		case *filteredCounters:
			c.noteConflictSkip(e, cmd.InConflict)
			if cmd.excluded {
				c.tally.counts[e.kind].WrittenCount--
				c.tally.counts[e.kind].SkippedCount++
				c.tally.exclusions.add(exclusion{e.kind, dump.ExcludedCollection, 1})
			}
		case *database.RestoreSeries:
			c.noteConflictSkip(e, cmd.InConflict)
		case *database.RestoreDeletedRange:
			c.noteConflictSkip(e, cmd.InConflict)
		}
	}
}

// noteConflictSkip counts an extension as skipped instead of written if it was left unchanged
// because its document is in conflict.
func (c *committer) noteConflictSkip(e *entry, skipped bool) {
	if skipped {
		c.tally.counts[e.kind].WrittenCount--
		c.tally.counts[e.kind].SkippedCount++
		c.tally.omit("%s of %q were skipped, as the document is in conflict here", e.kind, e.id)
	}
}
