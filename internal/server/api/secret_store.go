package api

import (
	"github.com/rookerydb/rookery/internal/base/hidden"
	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/server/mistake"
)

// No route returns the value of a secret.

// putStoredSecret creates or replaces a secret, whose value is the body.
func (h *handler) putStoredSecret(r *request) error {
	store, err := h.server.Secrets()
	if err != nil {
		return err
	}
	if r.http.TLS == nil {
		return mistake.SecretInClear.Errorf("the secret store takes secrets only over TLS")
	}
	value, err := r.readBody()
	defer clear(value)
	if err != nil {
		return err
	}
	r.noContent()
	return store.Put(r.http.Context(), r.raftRequestID(), r.caller.Name, r.params.get("name"), hidden.New(string(value)))
}

func (h *handler) deleteStoredSecret(r *request) error {
	store, err := h.server.Secrets()
	if err != nil {
		return err
	}
	r.noContent()
	return store.Delete(r.http.Context(), r.raftRequestID(), r.params.get("name"))
}

func (h *handler) getStoredSecrets(r *request) error {
	store, err := h.server.Secrets()
	if err != nil {
		return err
	}
	type result struct{ Name, UpdatedAt, UpdatedBy string }
	results := []result{}
	for _, s := range store.List() {
		results = append(results, result{s.Name, string(instant.Append(nil, s.UpdatedAt)), s.UpdatedBy})
	}
	return r.json(map[string]any{"Results": results})
}
