package clusterapi

import (
	"context"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/dbdef"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
)

// postCompact starts an operation that compacts a database on this node.
func (h *handler) postCompact(r *web.Request) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	req, err := readCompactionRequest(body)
	if err != nil {
		return err
	}
	record, ok := h.server.Cluster().State().Database(req.database)
	if !ok {
		return &state.DatabaseMissingError{Name: req.database}
	}
	req.database = record.Name
	if len(req.indexes) > 0 {
		db, err := h.server.Database(r.HTTP.Context(), req.database)
		if err != nil {
			return err
		}
		if _, err := db.Indexes().ByNames(req.indexes); err != nil {
			return dbdef.MapMissingIndex(err)
		}
	}
	id, err := h.server.Operations().Start(
		operation.Spec{Kind: "DatabaseCompact", Description: record.Name},
		func(ctx context.Context, report func(any)) (any, error) { return h.compact(ctx, req, report) },
	)
	if err != nil {
		return err
	}
	h.env.WriteOperationStarted(r, id)
	return nil
}

// compactionRequest specifies what to compact in a database: its documents, some of its indexes, or
// both.
type compactionRequest struct {
	database  string
	documents bool
	indexes   []string
}

func readCompactionRequest(body jsondoc.Value) (req compactionRequest, err error) {
	if req.database, err = web.StringField(body, "DatabaseName"); err != nil {
		return req, err
	}
	if req.database == "" {
		return req, &web.InvalidError{What: "property DatabaseName", Want: "the name of a database"}
	}
	if req.documents, err = web.BoolField(body, "Documents"); err != nil {
		return req, err
	}
	if req.indexes, err = web.StringsField(body, "Indexes"); err != nil {
		return req, err
	}
	if !req.documents && len(req.indexes) == 0 {
		return req, &web.InvalidError{
			What: "property Documents", JSON: "false", Want: "true, or names in Indexes: there is nothing else to compact",
		}
	}
	return req, nil
}

// compactionProgress is the progress report of a running compaction. Message is the name of the
// current stage, and TreeName is the structure that is being copied.
type compactionProgress struct {
	Message                  string
	TreeName                 string
	GlobalProgress           uint64 // number of entries copied, out of GlobalTotal
	GlobalTotal              uint64
	BytesBefore, BytesCopied int64
}

// compactionResult is the result of a completed compaction.
type compactionResult struct {
	Message                                           string
	SizeBeforeCompactionInMb, SizeAfterCompactionInMb int64
	BytesBefore, BytesAfter                           int64
}

// compact is the work of the operation that postCompact starts. It compacts the documents, if
// requested, and then starts to rebuild the requested indexes. It does not wait for the indexes.
func (h *handler) compact(ctx context.Context, req compactionRequest, report func(any)) (any, error) {
	var summary compactionResult
	if req.documents {
		result, err := h.server.Compact(ctx, req.database, func(p database.CompactionProgress) {
			report(compactionProgress{
				Message: string(p.Stage), TreeName: p.Structure, GlobalProgress: p.Entries, GlobalTotal: p.Total,
				BytesBefore: p.BytesBefore, BytesCopied: p.Bytes,
			})
		})
		if err != nil {
			return nil, err
		}
		summary = compactionResult{
			Message: fmt.Sprintf("database %q now uses %d bytes instead of %d", req.database,
				result.BytesAfter, result.BytesBefore),
			SizeBeforeCompactionInMb: result.BytesBefore >> 20, SizeAfterCompactionInMb: result.BytesAfter >> 20,
			BytesBefore: result.BytesBefore, BytesAfter: result.BytesAfter,
		}
	}
	if len(req.indexes) == 0 {
		return summary, nil
	}
	if summary.Message != "" {
		summary.Message += "; "
	}
	summary.Message += "indexes being rebuilt: " + strings.Join(req.indexes, ", ")
	return summary, h.compactIndexes(ctx, req)
}

// compactIndexes starts rebuilding the indexes side by side, in new files. The old indexes keep
// serving queries until the new ones have caught up.
func (h *handler) compactIndexes(ctx context.Context, req compactionRequest) error {
	db, err := h.server.Database(ctx, req.database)
	if err != nil {
		return err
	}
	for _, name := range req.indexes {
		if err := db.Indexes().ResetSideBySide(name); err != nil {
			return dbdef.MapMissingIndex(err)
		}
	}
	return nil
}
