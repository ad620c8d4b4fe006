package database

import (
	"bytes"
	"time"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// ApplySchedule processes the documents that are due at Now. Depending on Schedule, it either
// deletes the documents whose @expires has passed, or rewrites the documents whose @refresh or
// @archive-at has passed, removing that property from their metadata.
type ApplySchedule struct {
	Schedule  docstore.Schedule
	Now       time.Time
	Limit     int // the maximum number of documents to process
	Processed int // the result: the number of documents processed

	writes []Command // equivalent ordinary commands, for recordings
}

// Run implements Command.
func (c *ApplySchedule) Run(tx *storage.WriteTx, store *bundle.Store) error {
	ids := make([]string, 0, c.Limit) // collect the IDs first, because a write invalidates the cursor
	for id, err := range store.Due(tx, c.Schedule, c.Now) {
		if err != nil {
			return err
		}
		if len(ids) == c.Limit {
			break
		}
		ids = append(ids, id)
	}
	c.Processed, c.writes = len(ids), make([]Command, 0, len(ids))
	for _, id := range ids {
		if c.Schedule == docstore.Expiration {
			if _, _, err := store.DeleteAs(tx, version.Job, id, docstore.Any()); err != nil {
				return err
			}
			c.writes = append(c.writes, &Delete{ID: id})
			continue
		}
		d, touched, err := store.RemoveScheduleDate(tx, id, c.Schedule)
		if err != nil {
			return err
		}
		if touched {
			// clone the data, because the next write reuses the buffer
			put := docstore.Put{ID: d.ID, Data: bytes.Clone(d.Data), Separator: docstore.NoSeparator}
			c.writes = append(c.writes, &Put{In: put, Out: PutResult{ID: d.ID}})
		}
	}
	return nil
}

// SizeBytes implements Command.
func (c *ApplySchedule) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *ApplySchedule) Traits() Traits {
	if c.Schedule == docstore.Expiration {
		return FreesSpace
	}
	return Ordinary
}

// TrackDates backfills the trees that index documents by their schedule times. These trees may
// lack documents that an older release has stored.
type TrackDates struct {
	Schedule docstore.Schedule
	After    int64 // the etag to start after
	Limit    int   // the maximum number of documents to examine
	Last     int64 // the result: the etag of the last document examined
	Done     bool  // the result: no documents remain
}

// Run implements Command.
func (c *TrackDates) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Last, c.Done, err = store.TrackDates(tx, c.Schedule, c.After, c.Limit)
	return err
}

// SizeBytes implements Command.
func (c *TrackDates) SizeBytes() int { return 0 }

// Traits implements Command.
func (c *TrackDates) Traits() Traits { return Bookkeeping }
