package database

import (
	"bytes"
	"time"

	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage"
)

// MeetSchedule does what documents ask for whose time on a schedule has come: it deletes them, or touches them.
type MeetSchedule struct {
	On   docstore.Schedule
	Now  time.Time
	Most int // documents
	Done int // of them

	writes []Command // that do the same where there is no schedule
}

// Run implements Command.
func (c *MeetSchedule) Run(tx *storage.WriteTx, store *bundle.Store) error {
	ids := make([]string, 0, c.Most) // before the first change, which moves pages
	for id, err := range store.Due(tx, c.On, c.Now) {
		if err != nil {
			return err
		}
		if len(ids) == c.Most {
			break
		}
		ids = append(ids, id)
	}
	c.Done, c.writes = len(ids), make([]Command, 0, len(ids))
	for _, id := range ids {
		if c.On == docstore.Expiration {
			if _, _, err := store.DeleteAutomatically(tx, id, docstore.Any()); err != nil {
				return err
			}
			c.writes = append(c.writes, &Delete{ID: id})
			continue
		}
		d, touched, err := store.Touch(tx, id, c.On)
		if err != nil {
			return err
		}
		if touched {
			put := docstore.Put{ID: d.ID, Data: bytes.Clone(d.Data), Separator: docstore.NoSeparator} // the next write uses the memory again
			c.writes = append(c.writes, &Put{In: put, Out: Written{ID: d.ID}})
		}
	}
	return nil
}

// SizeBytes implements Command.
func (c *MeetSchedule) SizeBytes() int { return 0 }

// TrackDates finds the times of documents that were stored before these were kept.
type TrackDates struct {
	After int64 // etag
	Most  int   // documents that are looked at
	Last  int64 // etag of the last of them
	Done  bool  // there are no more
}

// Run implements Command.
func (c *TrackDates) Run(tx *storage.WriteTx, store *bundle.Store) (err error) {
	c.Last, c.Done, err = store.TrackDates(tx, c.After, c.Most)
	return err
}

// SizeBytes implements Command.
func (c *TrackDates) SizeBytes() int { return 0 }
