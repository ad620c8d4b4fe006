package seriesstore

import (
	"encoding/binary"

	"github.com/rookerydb/rookery/internal/documents/seriesstore/seriesrow"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/table"
)

const (
	segmentsTable = "timeseries"
	deletedTable  = "timeseries-deleted"
	recordsTree   = "timeseries-records"
	// expiredTree maps a series key to the time of the latest entry that retention has removed,
	// encoded as in segment keys.
	expiredTree = "timeseries-expired"

	etagIndex = "etag"
)

// The records tree maps a series key to this value:
//
//	off  bytes  content
//	  0      1  version, 1
//	  1      8  number of entries; 0 while a deletion awaits its rollup
//	  9      8  time of the first entry, in milliseconds since 1970, signed
//	 17      8  time of the last entry
//	 25      8  first time changed since the last rollup; if nothing has changed, it is
//	            greater than the next field
//	 33      8  last time changed since the last rollup
//	 41      4  fingerprint of the rule of the last rollup; 0 if there was none
//	 45      2  length of the lowercase collection name
//	 47      …  that name, then the series' name in its original casing
const (
	recordVersion = 1

	offEntries        = 1
	offStart          = 9
	offEnd            = 17
	offChangedFrom    = 25
	offChangedTo      = 33
	offFingerprint    = 41
	offCollectionLen  = 45
	recordHeaderBytes = 47
)

func newSegmentsTable() *table.Table {
	return table.New(table.Schema{
		Name: segmentsTable, Kind: seriesrow.SegmentKind, Fields: seriesrow.FieldCount,
		Primary: table.Index{Name: "key", Fields: []int{seriesrow.FieldSeriesKey, seriesrow.FieldKey}},
		Indexes: []table.Index{{Name: etagIndex, Fields: []int{seriesrow.FieldEtag}, Uint64: true}},
	})
}

func newDeletedTable() *table.Table {
	return table.New(table.Schema{
		Name: deletedTable, Kind: seriesrow.DeletedRangeKind, Fields: seriesrow.FieldCount,
		Primary: table.Index{Name: "key", Fields: []int{seriesrow.FieldSeriesKey, seriesrow.FieldDeletedEtag}},
		Indexes: []table.Index{{Name: etagIndex, Fields: []int{seriesrow.FieldDeletedEtag}, Uint64: true}},
	})
}

// CopyParts returns the parts that storage.Copy needs to copy all time series into another
// environment.
func CopyParts() []storage.Part {
	return []storage.Part{
		newSegmentsTable().Part(), newDeletedTable().Part(),
		storage.TreePart(recordsTree), storage.TreePart(notesTree), storage.TreePart(expiredTree),
	}
}

func encodeEtag(n int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(n)) }
