package docstore

import (
	"bytes"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/documents/version"
	"github.com/rookerydb/rookery/internal/storage"
)

// This file exports internals to the tests in package docstore_test.

// Fold returns s in the form in which IDs are compared.
func Fold(s string) string { return string(appendFolded(nil, s)) }

// NextHiLoSize returns the size of the next HiLo range for a request.
var NextHiLoSize = nextHiLoSize

// If a client uses up a HiLo range in a time between HiLoGrowThreshold and HiLoShrinkThreshold, its
// next range has the same size.
const (
	HiLoGrowThreshold   = hiLoGrowThreshold
	HiLoShrinkThreshold = hiLoShrinkThreshold
)

// AppendVector returns the change vector of a write at etag that replaces previous.
func (s *Store) AppendVector(previous string, etag int64) (string, error) {
	b, err := s.appendVector(nil, []byte(previous), etag)
	return string(b), err
}

// TimeToTicks and TicksToTime convert between a time and its stored form.
var (
	TimeToTicks = timeToTicks
	TicksToTime = ticksToTime
)

// UntrackDates empties the trees that list documents by their @expires and @refresh dates, and
// clears the HasSchedule flags, which are in the first byte of the flags field. That leaves the
// store as an older release would have written it.
func (s *Store) UntrackDates(tx *storage.WriteTx) error {
	var dated [][][]byte
	for row, err := range s.documents.Ascend(tx, "", nil) {
		if err != nil {
			return err
		}
		if docrow.HasAnyFlag(row.Field(fieldFlags), docrow.HasSchedule) {
			fields := make([][]byte, documentFields)
			for i := range fields {
				fields[i] = bytes.Clone(row.Field(i))
			}
			fields[fieldFlags][0] = 0
			dated = append(dated, fields)
		}
	}
	for _, fields := range dated {
		if err := s.documents.Put(tx, fields); err != nil {
			return err
		}
		if err := moveDates(tx, fields[fieldKey], version.ParseDates(jsondoc.Doc(fields[fieldData])), version.Dates{}); err != nil {
			return err
		}
	}
	tree, err := tx.WriteTree(storeTree)
	if err == nil {
		_, err = tree.Delete([]byte(schedules[Expiration].trackedKey))
	}
	return err
}
