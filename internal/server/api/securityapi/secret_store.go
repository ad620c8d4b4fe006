package securityapi

import (
	"github.com/rookerydb/rookery/internal/base/redact"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/errcode"
)

// This file contains the routes of the secret store, in which the cluster keeps credentials for
// other systems, such as cloud storage, by name (security.Secrets). None of the routes returns the
// value of a secret.

// putStoredSecret creates or replaces a secret, whose value is the body.
func (h *handler) putStoredSecret(r *web.Request) error {
	store, err := h.server.Secrets()
	if err != nil {
		return err
	}
	if r.HTTP.TLS == nil {
		return errcode.SecretWithoutTLS.Errorf("the secret store takes secrets only over TLS")
	}
	value, err := r.ReadBody()
	defer clear(value)
	if err != nil {
		return err
	}
	r.NoContent()
	return store.Put(r.HTTP.Context(), r.RaftRequestID(), r.Caller.Name, r.Params.Get("name"), redact.New(string(value)))
}

func (h *handler) deleteStoredSecret(r *web.Request) error {
	store, err := h.server.Secrets()
	if err != nil {
		return err
	}
	r.NoContent()
	return store.Delete(r.HTTP.Context(), r.RaftRequestID(), r.Params.Get("name"))
}

func (h *handler) getStoredSecrets(r *web.Request) error {
	store, err := h.server.Secrets()
	if err != nil {
		return err
	}
	type result struct{ Name, UpdatedAt, UpdatedBy string }
	results := []result{}
	for _, s := range store.List() {
		results = append(results, result{s.Name, string(timestamp.Append(nil, s.UpdatedAt)), s.UpdatedBy})
	}
	return r.JSON(map[string]any{"Results": results})
}
