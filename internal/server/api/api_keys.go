package api

import (
	"cmp"
	"encoding/json"
	"net/http"
	"time"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/security"
)

// apiKeyRequest is the body of the requests that create or edit an API key.
type apiKeyRequest struct {
	ID, Account, Name, NotAfter string
	SecurityClearance           access.Clearance
	Permissions                 map[string]access.Level
	Key                         string // only to refuse it
}

func (k *apiKeyRequest) grant() access.Grant {
	return access.Grant{Clearance: k.SecurityClearance, Databases: k.Permissions}
}

// apiKeyDefinition is an API key as it is listed.
type apiKeyDefinition struct {
	ID                            string `json:"Id"`
	Key                           string `json:",omitempty"` // only when it is created
	Account, Name                 string
	SecurityClearance             access.Clearance
	Permissions                   map[string]access.Level
	CreatedAt, NotAfter, LastUsed *string
}

func defineAPIKey(k security.APIKey, text string) apiKeyDefinition {
	orNull := func(t time.Time) *string {
		if t.IsZero() {
			return nil
		}
		return new(string(instant.Append(nil, t)))
	}
	return apiKeyDefinition{
		ID: k.ID, Key: text, Account: k.Account, Name: k.Name, SecurityClearance: k.Clearance, Permissions: permissionsOf(k.Grant),
		CreatedAt: orNull(k.CreatedAt), NotAfter: orNull(k.NotAfter), LastUsed: orNull(k.LastUsed),
	}
}

// apiKeys returns the keys for the caller of r.
func (h *handler) apiKeys(r *request) (*security.Keys, error) {
	if err := h.checkHasKeys(); err != nil {
		return nil, err
	}
	return h.server.Security().Keys(r.caller, r.raftRequestID()), nil
}

func (r *request) readAPIKeyRequest() (k apiKeyRequest, err error) {
	body, err := r.readObject()
	if err != nil {
		return k, err
	}
	if err := json.Unmarshal(body.Raw(), &k); err != nil {
		return k, &security.RequestError{Why: "the body does not describe an API key: " + err.Error()}
	}
	if k.Key != "" {
		return k, &security.RequestError{Why: "you cannot choose an API key: leave out the property Key, and the server generates one"}
	}
	return k, nil
}

// postAPIKey creates a key. Its response is the only place where the key ever appears.
func (h *handler) postAPIKey(r *request) error {
	keys, err1 := h.apiKeys(r)
	in, err2 := r.readAPIKeyRequest()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	if r.http.TLS == nil && r.caller.Via != access.ViaUnsecured {
		return &security.RequestError{Why: "anyone on the network could read the new API key: create it at the server's https address"}
	}
	until, err := time.Parse(time.RFC3339, in.NotAfter)
	if in.NotAfter != "" && (err != nil || until.IsZero() || until.UTC().Year() > 9999) { // zero would mean never; JSON has no later years
		return &invalidError{what: "property NotAfter", value: clip(in.NotAfter), want: "a time such as 2030-01-31T00:00:00Z"}
	}
	created, text, err := keys.Create(r.http.Context(), security.APIKey{Grant: in.grant(), Account: in.Account, Name: in.Name, NotAfter: until.UTC()})
	if err != nil {
		return err
	}
	r.status = http.StatusCreated
	r.set("Cache-Control", "no-store")
	return r.json(defineAPIKey(created, text))
}

func (h *handler) getAPIKeys(r *request) error {
	keys, err := h.apiKeys(r)
	if err != nil {
		return err
	}
	results := []apiKeyDefinition{}
	for _, k := range keys.List() {
		results = append(results, defineAPIKey(k, ""))
	}
	return r.json(map[string]any{"Results": results})
}

func (h *handler) editAPIKey(r *request) error {
	keys, err1 := h.apiKeys(r)
	in, err2 := r.readAPIKeyRequest()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	r.noContent()
	return keys.Edit(r.http.Context(), in.ID, in.Name, in.grant())
}

func (h *handler) deleteAPIKey(r *request) error {
	keys, err := h.apiKeys(r)
	if err != nil {
		return err
	}
	r.noContent()
	return keys.Revoke(r.http.Context(), r.params.get("id"))
}
