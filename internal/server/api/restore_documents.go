package api

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/storage"
)

// previewedMax is how many documents of a collection a preview shows.
const previewedMax = 25

// postRestoreDocuments shows documents of a backup, or begins to bring them back.
func (h *handler) postRestoreDocuments(r *request) error {
	var wanted server.DocumentsRequest
	if err := r.readRestoreRequest(&wanted); err != nil {
		return err
	}
	if wanted.Preview {
		return h.server.PreviewDocuments(r.http.Context(), wanted, func(backup, current *database.DB, at server.DocumentsPoint) error {
			return r.preview(&wanted, backup, current, at)
		})
	}
	id, err := h.server.StartDocumentsRestore(r.http.Context(), wanted)
	if err != nil {
		return err
	}
	h.operationStarted(r, id)
	return nil
}

func (r *request) preview(wanted *server.DocumentsRequest, backup, current *database.DB, at server.DocumentsPoint) error {
	ids, total, err := previewedIDs(wanted, backup)
	if err != nil {
		return err
	}
	head, err := json.Marshal(struct {
		server.DocumentsPoint
		Total int64
	}{at, total})
	if err != nil {
		return err
	}
	r.raw(head[:len(head)-1])
	r.str(`,"Documents":[`)
	for i, id := range ids {
		if i > 0 {
			r.str(`,`)
		}
		r.str(`{"Id":`)
		r.quote(id)
		for _, side := range []struct {
			name string
			db   *database.DB
		}{{"Backup", backup}, {"Current", current}} {
			r.str(`,"` + side.name + `":`)
			if _, err := r.documentOf(side.db, id, false); isConflict(err) {
				r.str(`null,"` + side.name + `InConflict":true`)
			} else if err != nil {
				return err
			}
		}
		r.str(`}`)
		if err := r.spill(); err != nil {
			return err
		}
	}
	r.str(`]}`)
	return nil
}

func isConflict(err error) bool { return is[*docstore.InConflictError](err) }

// previewedIDs returns the documents to show, and how many of those that are wanted the backup has. So it has fetched them before the answer begins.
func previewedIDs(wanted *server.DocumentsRequest, backup *database.DB) (ids []string, total int64, err error) {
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

// documentOf appends a document of db, or null; db may be nil. It sends nothing, so no transaction waits for the client. After an error it has appended nothing.
func (r *reply) documentOf(db *database.DB, id string, metadataOnly bool) (found bool, err error) {
	if db != nil {
		err = db.View(func(tx *storage.ReadTx) (err error) {
			var d docstore.Document
			switch d, found, err = getDocument(tx, db.Store().Documents(), id); {
			case err != nil || !found:
			case metadataOnly:
				r.body = d.AppendMetadataOnly(r.body)
			default:
				r.body = d.AppendJSON(r.body)
			}
			return err
		})
	}
	if err == nil && !found {
		r.str(`null`)
	}
	return found, err
}

// readsFromBackup tells whether a request to a database that is being restored can be answered from its backup: it asks for documents by ID, and nothing else.
func (r *request) readsFromBackup() bool {
	return r.route.method == http.MethodGet && r.route.path == "/databases/{db}/docs" && r.lease == "" && r.params.has("id") &&
		!slices.ContainsFunc(r.params, func(p param) bool { return !containsFold([]string{"id", "metadataOnly"}, p.name) })
}

// unlessRestoring returns err, the reason why the request has no database, unless it can be answered so.
func (h *handler) unlessRestoring(r *request, err error) error {
	if !is[*state.RestoringError](err) || !r.readsFromBackup() {
		return err
	}
	metadataOnly, err := r.boolParam("metadataOnly")
	if err != nil {
		return err
	}
	ids := r.params.all("id")
	r.str(`{"Results":[`)
	for i, id := range ids {
		if i > 0 {
			r.str(`,`)
		}
		var found bool
		if err := h.server.ViewRestoring(r.dbName, func(db *database.DB) (err error) {
			found, err = r.documentOf(db, id, metadataOnly)
			return err
		}); err != nil {
			return err
		}
		if len(ids) == 1 && !found {
			r.status = http.StatusNotFound
		}
		if err := r.spill(); err != nil {
			return err
		}
	}
	r.str(`],"Includes":{}}`)
	return nil
}
