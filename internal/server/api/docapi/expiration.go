package docapi

import (
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/tasks/expiry"
)

// getExpirationConfiguration returns the expiration configuration as it was stored.
func (h *handler) getExpirationConfiguration(r *web.Request) error {
	return h.writeRecordField(r, "Expiration")
}

// postExpirationConfiguration replaces the configuration for deleting documents whose @expires time
// has passed.
func (h *handler) postExpirationConfiguration(r *web.Request) error {
	return h.putSchedule(r, docstore.Expiration, "Expiration")
}

// getRefreshConfiguration returns the refresh configuration as it was stored.
func (h *handler) getRefreshConfiguration(r *web.Request) error {
	return h.writeRecordField(r, "Refresh")
}

// postRefreshConfiguration replaces the configuration for rewriting documents whose @refresh time
// has passed.
func (h *handler) postRefreshConfiguration(r *web.Request) error {
	return h.putSchedule(r, docstore.Refresh, "Refresh")
}

func (h *handler) getArchivalConfiguration(r *web.Request) error {
	return h.writeRecordField(r, state.DataArchivalProperty)
}

func (h *handler) postArchivalConfiguration(r *web.Request) error {
	return h.putSchedule(r, docstore.Archival, state.DataArchivalProperty)
}

// putSchedule validates the body as a configuration of the given schedule, and stores it in
// the given field of the database record.
func (h *handler) putSchedule(r *web.Request, schedule docstore.Schedule, field string) error {
	text, err := r.ReadRawObject()
	if err != nil {
		return err
	}
	if _, err := expiry.ParseConfiguration(schedule, text); err != nil {
		return err
	}
	return h.putRecordField(r, field, text)
}
