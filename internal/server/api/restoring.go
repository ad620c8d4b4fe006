package api

import (
	"net/http"
	"slices"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// canReadFromBackup reports whether a request to a database that is being restored can be served
// from its backup. That is possible only for a load of documents by ID that names no snapshot and
// has no parameters other than id and metadataOnly.
func canReadFromBackup(r *web.Request) bool {
	return r.Route.Method == http.MethodGet && r.Route.Path == "/databases/{db}/docs" && r.SnapshotToken == "" && r.Params.Has("id") &&
		!slices.ContainsFunc(r.Params, func(p web.QueryParam) bool { return !web.ContainsFold([]string{"id", "metadataOnly"}, p.Name) })
}

// serveFromBackup handles a request whose database failed to open with err. If the database is
// being restored and the request qualifies, it reads the documents from the backup. Otherwise it
// returns err.
func (h *Handler) serveFromBackup(r *web.Request, err error) error {
	if !web.IsError[*state.RestoringError](err) || !canReadFromBackup(r) {
		return err
	}
	metadataOnly, err := r.BoolParam("metadataOnly")
	if err != nil {
		return err
	}
	ids := r.Params.All("id")
	r.Str(`{"Results":[`)
	for i, id := range ids {
		if i > 0 {
			r.Str(`,`)
		}
		var found bool
		if err := h.server.Backups().ViewRestoring(r.HTTP.Context(), r.DBName, func(db *database.DB) (err error) {
			found, err = render.DocumentOrNull(r.Response, db, id, metadataOnly)
			return err
		}); err != nil {
			return err
		}
		if len(ids) == 1 && !found {
			r.Status = http.StatusNotFound
		}
		if err := r.FlushIfFull(); err != nil {
			return err
		}
	}
	r.Str(`],"Includes":{}}`)
	return nil
}
