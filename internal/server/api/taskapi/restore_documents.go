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
const previewedMax = 25

// postRestoreDocuments previews documents in a backup, or starts an operation that restores them.
func (h *handler) postRestoreDocuments(r *web.Request) error {
	var wanted backups.DocumentsRequest
	if err := readRestoreRequest(r, &wanted); err != nil {
		return err
	}
	if wanted.Preview {
		return h.backups.PreviewDocuments(r.HTTP.Context(), wanted, func(backup, current *database.DB, at backups.DocumentsPoint) error {
			return writePreview(r, &wanted, backup, current, at)
		})
	}
	id, err := h.backups.StartDocumentsRestore(r.HTTP.Context(), wanted)
	if err != nil {
		return err
	}
	h.env.WriteOperationStarted(r, id)
	return nil
}

func writePreview(r *web.Request, wanted *backups.DocumentsRequest, backup, current *database.DB, at backups.DocumentsPoint) error {
	ids, total, err := previewedIDs(wanted, backup)
	if err != nil {
		return err
	}
	head, err := json.Marshal(struct {
		backups.DocumentsPoint
		Total int64
	}{at, total})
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
		}{{"Backup", backup}, {"Current", current}} {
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
// the backup contains. It reads the documents, so they have been fetched from the backup before the
// response begins.
func previewedIDs(wanted *backups.DocumentsRequest, backup *database.DB) (ids []string, total int64, err error) {
	store := backup.Store()
	for _, id := range wanted.IDs {
		if err := backup.View(func(tx *storage.ReadTx) error {
			_, found, err := store.Get(tx, id)
			if found {
				total++
			}
			return err
		}); err != nil && !isConflict(err) {
			return nil, 0, err
		}
	}
	if wanted.Collection == "" {
		return wanted.IDs, total, nil
	}
	err = backup.View(func(tx *storage.ReadTx) (err error) {
		for d, err := range store.InCollection(tx, wanted.Collection, 0) {
			if ids = append(ids, d.ID); err != nil {
				return err
			}
			if len(ids) == previewedMax {
				break
			}
		}
		total, _, err = store.CollectionState(tx, wanted.Collection)
		return err
	})
	return ids, total, err
}
