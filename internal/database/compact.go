package database

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/database/shutdown"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression"
)

// CompactionStage is the current stage of a compaction.
type CompactionStage string

// The stages, in order.
const (
	CompactionCopying  CompactionStage = "copying" // the original is unchanged during this stage and the next one
	CompactionChecking CompactionStage = "checking the copy"
	CompactionSwapping CompactionStage = "putting the copy in place"
)

// CompactionProgress describes the progress of a compaction.
type CompactionProgress struct {
	Stage CompactionStage
	storage.CopyProgress
	BytesBefore int64 // the size of all files of the database
}

// Compact rewrites the database in o.Dir, which must not be open, so that its files hold only live
// data. Documents, IDs, etags, change vectors and tombstones are preserved. If report is not nil,
// it is called after each transaction of the copy and at the start of each later stage, in the
// caller's goroutine.
//
// If ctx ends before the copy replaces the original, the database is unchanged and Compact returns
// the error of ctx. A crash at any point leaves the database either unchanged or compacted, and the
// next open cleans up. Other errors come from storage.Compaction and storage.Copy. The database can
// be opened after any of them, unless its files were already corrupt.
//
// If the disk is full, Compact tries once more, with smaller journals and after freeing the space
// of the database's unused pages. If that attempt fails too, it returns the error of the first one.
func Compact(ctx context.Context, o Options, report func(CompactionProgress)) (storage.CompactionResult, error) {
	if shutdown.IsClean(o.FS, o.Dir) {
		// The data file gets a new identity. Failing to record it only costs an epoch.
		defer func() { _ = shutdown.MarkClean(o.FS, o.Dir) }()
	}
	result, err := compactEnvironment(ctx, &o, o.storageOptions(), false, report)
	if isDiskFull(err) {
		lowSpace := o.storageOptions()
		lowSpace.MaxUnflushedBytes, lowSpace.JournalBytesMax = lowSpaceUnflushedBytes, lowSpaceJournalBytes
		if retryResult, retryErr := compactEnvironment(ctx, &o, lowSpace, true, report); retryErr == nil || ctx.Err() != nil {
			result, err = retryResult, retryErr
		}
	}
	if err != nil {
		return storage.CompactionResult{}, fmt.Errorf("compact database %q: %w", o.Name, err)
	}
	return result, nil
}

// compactEnvironment makes one attempt to compact the environment, and cleans up after it. If
// discardFreePages is true, it first frees the disk space of the original's unused pages.
func compactEnvironment(
	ctx context.Context, o *Options, envOptions storage.Options, discardFreePages bool, report func(CompactionProgress),
) (result storage.CompactionResult, err error) {
	c, err := storage.BeginCompaction(envOptions)
	if err != nil {
		return result, err
	}
	if discardFreePages {
		err = c.DiscardFreePages()
	}
	if err == nil {
		result, err = runCompaction(ctx, o, c, report)
	}
	return result, errors.Join(err, c.Close())
}

// runCompaction takes c through the stages: it copies the data, checks the copy, and swaps it in.
func runCompaction(
	ctx context.Context, o *Options, c *storage.Compaction, report func(CompactionProgress),
) (storage.CompactionResult, error) {
	status := CompactionProgress{Stage: CompactionCopying, BytesBefore: c.BytesBefore()}
	notify := func() {
		if report != nil {
			report(status)
		}
	}
	err := copyAndConvert(ctx, o, c, func(progress storage.CopyProgress) {
		status.CopyProgress = progress
		notify()
	})
	if err != nil {
		return storage.CompactionResult{}, err
	}
	status.Stage = CompactionChecking
	notify()
	if err := c.Seal(ctx.Err); err != nil {
		return storage.CompactionResult{}, err
	}
	if err := ctx.Err(); err != nil {
		return storage.CompactionResult{}, err
	}
	status.Stage = CompactionSwapping
	notify()
	return c.Swap()
}

// copyAndConvert fills the target of c. It gives the documents the compact format if that is allowed.
func copyAndConvert(ctx context.Context, o *Options, c *storage.Compaction, report func(storage.CopyProgress)) error {
	parts := newCopyParts()
	isCompact, err := hasCompactBodies(c.Source())
	if err != nil {
		return err
	}
	if !isCompact && !o.UpgradeFormat {
		return copyParts(ctx, c, parts, report)
	}
	compressor, err := compression.Open(o.compressionOptions(c.Source()))
	if err != nil {
		return err
	}
	defer func() { _ = compressor.Close() }() // The source is about to be replaced.
	conversion, err := docstore.BeginConversion(c.Source(), compressor, ctx.Err)
	if err != nil {
		return err
	}
	conversion.ReplacePart(parts)
	if err := copyParts(ctx, c, parts, report); err != nil {
		return err
	}
	return conversion.Finish(c.Target())
}

// newCopyParts returns the parts for all structures that a database can have.
func newCopyParts() []storage.Part {
	return append(bundle.CopyParts(), logGapPart{storage.TreePart(logGapTree)})
}

func copyParts(ctx context.Context, c *storage.Compaction, parts []storage.Part, report func(storage.CopyProgress)) error {
	for progress, err := range storage.Copy(c.Source(), c.Target(), parts) {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		report(progress)
	}
	return nil
}

// CheckFormatAllowed returns the error of o.AllowCompactBodies if db already has such bodies, as a restored
// snapshot may.
func (db *DB) CheckFormatAllowed(o Options) error {
	isCompact, err := hasCompactBodies(db.Env())
	if err != nil || !isCompact || o.AllowCompactBodies == nil {
		return err
	}
	return o.AllowCompactBodies()
}

func hasCompactBodies(env *storage.Env) (isCompact bool, err error) {
	err = env.View(func(tx *storage.ReadTx) (err error) {
		isCompact, err = compression.HasCompactDictionary(tx)
		return err
	})
	return isCompact, err
}
