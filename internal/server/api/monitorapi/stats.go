package monitorapi

import (
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/storage"
)

// getStats returns the statistics of one database.
func (h *handler) getStats(r *web.Request) error {
	if _, err := writeStats(r); err != nil {
		return err
	}
	r.Str(`}`)
	return nil
}

// getDetailedStats is like getStats, but adds the counts of identities, compare-exchange values and
// deleted time series ranges.
func (h *handler) getDetailedStats(r *web.Request) error {
	stats, err := writeStats(r)
	if err != nil {
		return err
	}
	return h.server.Cluster().ViewValues(r.DBName, func(v *values.View) error {
		counts, err := v.Counts()
		r.IntField(`,"CountOfIdentities":`, counts.Identities)
		r.IntField(`,"CountOfCompareExchange":`, counts.CompareExchange)
		r.Str(`,"CountOfCompareExchangeTombstones":0`)
		r.IntField(`,"CountOfTimeSeriesDeletedRanges":`, stats.Series.DeletedRanges)
		r.Str(`}`)
		return err
	})
}

// writeStats appends the database statistics as a JSON object, without the closing brace, and
// returns them. The object has the properties that RavenDB's clients expect. A property for
// something that Rookery does not have, such as TempBuffersSizeOnDisk, is reported as 0.
//
// CountOfDocumentsConflicts is the number of documents in conflict, and CountOfConflicts is the
// number of their conflicting versions.
func writeStats(r *web.Request) (database.Stats, error) {
	stats, err := r.DB.Stats()
	if err != nil {
		return stats, err
	}
	indexes := r.DB.Indexes().All()
	r.IntField(`{"LastDocEtag":`, stats.Documents.LastDocumentEtag)
	r.IntField(`,"LastDatabaseEtag":`, stats.Documents.LastEtag)
	r.IntField(`,"CountOfIndexes":`, int64(len(indexes)))
	r.IntField(`,"CountOfDocuments":`, stats.Documents.Documents)
	r.IntField(`,"CountOfRevisionDocuments":`, stats.Documents.Revisions)
	r.IntField(`,"CountOfDocumentsConflicts":`, stats.Documents.Conflicts)
	r.IntField(`,"CountOfTombstones":`, stats.Documents.Tombstones)
	r.IntField(`,"CountOfConflicts":`, stats.Documents.Versions)
	r.IntField(`,"CountOfAttachments":`, stats.Attachments.Attachments)
	r.IntField(`,"CountOfUniqueAttachments":`, stats.Attachments.Unique)
	r.IntField(`,"CountOfCounterEntries":`, stats.Counters)
	r.IntField(`,"CountOfTimeSeriesSegments":`, stats.Series.Segments)
	lastIndexed, err := render.IndexList(r.Response, indexes)
	if err != nil {
		return stats, err
	}
	r.Str(`,"DatabaseChangeVector":`)
	r.Quote(stats.Documents.ChangeVector)
	r.Str(`,"DatabaseId":`)
	r.Quote(r.DB.ID())
	r.IntField(`,"NumberOfTransactionMergerQueueOperations":`, int64(stats.WritesQueued))
	r.Str(`,"Is64Bit":`)
	r.Bool(strconv.IntSize == 64)
	r.Str(`,"Pager":"Rookery.MappedFile"`)
	r.TimeField(`,"LastIndexingTime":`, lastIndexed)
	r.Str(`,"SizeOnDisk":`)
	writeSize(r.Response, r.DB.DiskBytes())
	r.Str(`,"TempBuffersSizeOnDisk":`)
	writeSize(r.Response, 0)
	r.Str(`,"Storage":{"TransactionId":`)
	r.Int(int64(stats.Storage.Tx))
	r.IntField(`,"DataFileBytes":`, stats.Storage.DataBytes)
	r.IntField(`,"JournalFileBytes":`, (stats.Storage.Journals.Bytes + stats.Storage.Journals.SpareBytes))
	r.IntField(`,"UnflushedBytes":`, stats.Storage.UnflushedBytes)
	r.IntField(`,"SlowIO":`, int64(stats.Storage.SlowIO))
	r.Str(`}`)
	return stats, nil
}

// getCollectionStats returns the number of documents in each collection.
func (h *handler) getCollectionStats(r *web.Request) error {
	return writeCollections(r, func(c docstore.CollectionStats) { r.Int(c.Documents) })
}

// getDetailedCollectionStats is like getCollectionStats, but adds the size of each collection.
func (h *handler) getDetailedCollectionStats(r *web.Request) error {
	return writeCollections(r, func(c docstore.CollectionStats) {
		r.Str(`{"Name":`)
		r.Quote(c.Name)
		r.IntField(`,"CountOfDocuments":`, c.Documents)
		r.Str(`,"Size":`)
		writeSize(r.Response, c.SizeBytes+c.TombstoneBytes+c.RevisionBytes)
		r.Str(`,"DocumentsSize":`)
		writeSize(r.Response, c.SizeBytes)
		r.Str(`,"DocumentsSizeBeforeCompression":`)
		writeSize(r.Response, c.SizeBytes+c.SavedBytes)
		r.Str(`,"TombstonesSize":`)
		writeSize(r.Response, c.TombstoneBytes)
		r.Str(`,"RevisionsSize":`)
		writeSize(r.Response, c.RevisionBytes)
		r.Str(`}`)
	})
}

// writeCollections appends the total counts and an object with a property for each collection that
// has documents. It calls writeValue to append the value of that property. Unlike in writeStats,
// CountOfConflicts is the number of documents in conflict.
func writeCollections(r *web.Request, writeValue func(docstore.CollectionStats)) error {
	return r.View(func(tx *storage.ReadTx) error {
		list, err := r.DB.Store().Collections(tx)
		if err != nil {
			return err
		}
		var total int64
		for _, c := range list {
			total += c.Documents
		}
		r.IntField(`{"CountOfDocuments":`, total)
		stats, err := r.DB.Store().Stats(tx)
		if err != nil {
			return err
		}
		r.IntField(`,"CountOfConflicts":`, stats.Conflicts)
		r.Str(`,"Collections":{`)
		first := true
		for _, c := range list {
			if c.Documents == 0 {
				continue
			}
			if !first {
				r.Str(`,`)
			}
			first = false
			r.Quote(c.Name)
			r.Str(`:`)
			writeValue(c)
		}
		r.Str(`}}`)
		return nil
	})
}

// formatSize formats n bytes for people to read, for example "72 MBytes".
func formatSize(n int64) string {
	units := [...]string{"Bytes", "KBytes", "MBytes", "GBytes", "TBytes"}
	f, i := float64(n), 0
	for f >= 1024 && i < len(units)-1 {
		f /= 1024
		i++
	}
	text := strings.TrimRight(strings.TrimRight(strconv.FormatFloat(f, 'f', 2, 64), "0"), ".")
	return text + " " + units[i]
}

// writeSize appends {"SizeInBytes":…,"HumaneSize":"…"}.
func writeSize(r *web.Response, n int64) {
	r.Str(`{"SizeInBytes":`)
	r.Int(n)
	r.Str(`,"HumaneSize":`)
	r.Quote(formatSize(n))
	r.Str(`}`)
}
