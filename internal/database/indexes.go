package database

import (
	"context"
	"math/rand/v2"
	"path"
	"slices"

	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/query/index"
)

// IndexesDirName is the subdirectory of a database that holds its indexes.
const IndexesDirName = "Indexes"

// indexOptions returns the options for the indexes of db.
func (o *Options) indexOptions(db *DB) index.Options {
	return index.Options{
		Database: o.Name, DatabaseID: o.DatabaseID, FS: o.FS, Dir: path.Join(o.Dir, IndexesDirName), Now: o.Now, Logger: o.Logger,
		Rand: rand.New(rand.NewPCG(o.Rand.Uint64(), o.Rand.Uint64())), Documents: db, Changes: &db.changes,
		Encryption: o.Encryption, Scripts: o.Scripts, OutputWriter: reduceOutputWriter{db}, CompareExchange: o.Values,
		BatchBytesMax: o.BatchBytesMax, TracedCommits: db.tracedCommits,
		Fanout: o.Hints.Fanout, Defaults: o.IndexDefaults, Memory: o.Memory, Quarantine: o.Quarantine,
		Storage: index.StorageOptions{
			CompressAboveBytes: o.Storage.CompressAboveBytes, SyncEvery: o.Storage.SyncEvery,
			SlowIOAfter: o.Storage.SlowIOAfter, NoMmap: o.Storage.NoMmap, FlushAboveBytes: o.Storage.FlushAboveBytes,
			MaxUnflushedBytes: o.Storage.MaxUnflushedBytes, ManualFlush: o.Storage.ManualFlush,
		},
	}
}

// Indexes returns the indexes of the database. The set is empty until index.Set.ApplyDefinitions
// supplies the definitions.
func (db *DB) Indexes() *index.Set { return db.indexes }

// reduceOutputWriter stores the documents that map-reduce indexes produce from their reduce
// results.
type reduceOutputWriter struct{ db *DB }

// WriteOutput writes the output documents in one Batch. If a document is rejected, its Err is set,
// and the Batch is retried without it.
func (w reduceOutputWriter) WriteOutput(ctx context.Context, outputs []index.OutputDocument) error {
	remaining := make([]*index.OutputDocument, 0, len(outputs))
	for i := range outputs {
		remaining = append(remaining, &outputs[i])
	}
	for len(remaining) > 0 {
		batch := Batch{Commands: make([]Command, 0, len(remaining)), Failed: -1}
		for _, d := range remaining {
			batch.Commands = append(batch.Commands, outputCommand(d))
		}
		err := w.db.Do(ctx, &batch)
		if err == nil || batch.Failed < 0 || ctx.Err() != nil {
			return err
		}
		remaining[batch.Failed].Err = err
		remaining = slices.Delete(remaining, batch.Failed, batch.Failed+1)
	}
	return nil
}

// outputCommand returns the command that puts d, or that deletes it if d.Data is nil.
func outputCommand(d *index.OutputDocument) Command {
	if d.Data == nil {
		return &Delete{ID: d.ID, output: d}
	}
	return &Put{In: docstore.Put{ID: d.ID, Data: d.Data, Source: version.IndexOutput, SkipUnchanged: true}}
}
