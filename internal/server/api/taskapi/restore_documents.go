package taskapi

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/storage"
)

// previewDocumentsMax limits the documents of a collection that a preview shows.
const previewDocumentsMax = 25

// postRestoreDocuments previews documents in a backup, or starts an operation that restores them.
func (h *handler) postRestoreDocuments(r *web.Request) error {
	var req backups.DocumentsRequest
	if err := readRestoreRequest(r, &req); err != nil {
		return err
	}
	if req.Preview {
		return h.backups.PreviewDocuments(r.HTTP.Context(), req, func(backup, current *database.DB, point backups.DocumentsPoint) error {
			return writePreview(r, &req, backup, current, point)
		})
	}
	id, err := h.backups.StartDocumentsRestore(r.HTTP.Context(), req)
	if err != nil {
		return err
	}
	h.env.WriteOperationStarted(r, id)
	return nil
}

// writePreview writes the restore point, and each selected document twice: as it is in the backup
// (the property Backup), and as it is now in the database into which it would be restored (the
// property Current). destination is that database, or nil if the request names none. A document
// that is in conflict is written as null, with the flag BackupInConflict or CurrentInConflict.
func writePreview(r *web.Request, req *backups.DocumentsRequest, backup, destination *database.DB, point backups.DocumentsPoint) error {
	ids, total, err := previewIDs(req, backup)
	if err != nil {
		return err
	}
	head, err := json.Marshal(struct {
		backups.DocumentsPoint
		Total int64
	}{point, total})
	if err != nil {
		return err
	}
	r.Raw(head[:len(head)-1])
	r.Str(`,"Documents":[`)
	for i, id := range ids {
		if i > 0 {
			r.Str(`,`)
		}
		r.Str(`{"Id":`)
		r.Quote(id)
		for _, side := range []struct {
			name string
			db   *database.DB
		}{{"Backup", backup}, {"Current", destination}} {
			r.Str(`,"` + side.name + `":`)
			if _, err := render.DocumentOrNull(r.Response, side.db, id, false); isConflict(err) {
				r.Str(`null,"` + side.name + `InConflict":true`)
			} else if err != nil {
				return err
			}
		}
		r.Str(`}`)
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	r.Str(`]}`)
	return nil
}

func isConflict(err error) bool { return web.IsError[*docstore.InConflictError](err) }

// previewIDs returns the IDs of the documents to show, and the number of requested documents that
// the backup contains. It reads each document to be shown, which fetches its data from the backup.
// A failure to fetch is thus reported before the response has begun, while an error status can
// still be sent.
func previewIDs(req *backups.DocumentsRequest, backup *database.DB) (ids []string, total int64, err error) {
	store := backup.Store()
	for _, id := range req.IDs {
		if err := backup.View(func(tx *storage.ReadTx) error {
			_, found, err := store.GetWithoutBody(tx, id)
			if found {
				total++
			}
			return err
		}); err != nil && !isConflict(err) {
			return nil, 0, err
		}
	}
	if req.Collection == "" {
		return req.IDs, total, nil
	}
	err = backup.View(func(tx *storage.ReadTx) (err error) {
		for d, err := range store.InCollection(tx, req.Collection, 0) {
			if ids = append(ids, d.ID); err != nil {
				return err
			}
			if len(ids) == previewDocumentsMax {
				break
			}
		}
		total, _, err = store.CollectionState(tx, req.Collection)
		return err
	})
	return ids, total, err
}
