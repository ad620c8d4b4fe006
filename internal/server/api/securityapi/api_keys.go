package securityapi

import (
	"cmp"
	"encoding/json"
	"net/http"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// apiKeyRequest is the body of the requests that create or edit an API key. An account can have
// several keys, which Name distinguishes. SecurityClearance is the key's cluster-wide role, and
// Permissions holds its access level for each database (see access.Grant).
type apiKeyRequest struct {
	ID, Account, Name, NotAfter string
	SecurityClearance           access.Clearance
	Permissions                 map[string]access.Level
	Key                         string // decoded only to reject a request that tries to choose the key
}

func (k *apiKeyRequest) grant() access.Grant {
	return access.Grant{Clearance: k.SecurityClearance, Databases: k.Permissions}
}

// apiKeyDefinition is the JSON form of an API key in responses.
type apiKeyDefinition struct {
	ID                            string `json:"Id"`
	Key                           string `json:",omitempty"` // set only in the response that creates the key
	Account, Name                 string
	SecurityClearance             access.Clearance
	Permissions                   map[string]access.Level
	CreatedAt, NotAfter, LastUsed *string
}

// newAPIKeyDefinition returns the JSON form of k. keyText is the key itself, including its secret.
// It is empty except in the response that creates the key.
func newAPIKeyDefinition(k security.APIKey, keyText string) apiKeyDefinition {
	timeOrNull := func(t time.Time) *string {
		if t.IsZero() {
			return nil
		}
		return new(string(timestamp.Append(nil, t)))
	}
	return apiKeyDefinition{
		ID: k.ID, Key: keyText, Account: k.Account, Name: k.Name, SecurityClearance: k.Clearance, Permissions: databasePermissions(k.Grant),
		CreatedAt: timeOrNull(k.CreatedAt), NotAfter: timeOrNull(k.NotAfter), LastUsed: timeOrNull(k.LastUsed),
	}
}

// apiKeys returns the API key registry, acting on behalf of the caller of r.
func (h *handler) apiKeys(r *web.Request) (*security.Keys, error) {
	if err := h.checkKeysSupported(); err != nil {
		return nil, err
	}
	return h.server.Security().Keys(r.Caller, r.RaftRequestID()), nil
}

func readAPIKeyRequest(r *web.Request) (request apiKeyRequest, err error) {
	body, err := r.ReadObject()
	if err != nil {
		return request, err
	}
	if err := json.Unmarshal(body.Raw(), &request); err != nil {
		return request, fault.Errorf(fault.Invalid, "the body does not describe an API key: %v", err)
	}
	if request.Key != "" {
		return request, fault.Errorf(fault.Invalid,
			"you cannot choose an API key: leave out the property Key, and the server generates one")
	}
	return request, nil
}

// postAPIKey creates a key. Its response is the only place where the key ever appears, so the
// request must use TLS. The exception is a caller that needs no credentials (access.ViaUnsecured):
// the program that embeds the server, or a client on an http address that the settings open to
// everyone.
func (h *handler) postAPIKey(r *web.Request) error {
	keys, err1 := h.apiKeys(r)
	request, err2 := readAPIKeyRequest(r)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	if r.HTTP.TLS == nil && r.Caller.Via != access.ViaUnsecured {
		return fault.Errorf(fault.Invalid,
			"anyone on the network could read the new API key: create it at the server's https address")
	}
	notAfter, err := time.Parse(time.RFC3339, request.NotAfter)
	// The zero time would mean that the key never expires, and JSON cannot encode years after 9999.
	if request.NotAfter != "" && (err != nil || notAfter.IsZero() || notAfter.UTC().Year() > 9999) {
		return &web.InvalidError{What: "property NotAfter", Value: web.Truncate(request.NotAfter), Want: "a time such as 2030-01-31T00:00:00Z"}
	}
	created, keyText, err := keys.Create(r.HTTP.Context(), security.APIKey{
		Grant: request.grant(), Account: request.Account, Name: request.Name, NotAfter: notAfter.UTC(),
	})
	if err != nil {
		return err
	}
	r.Status = http.StatusCreated
	r.SetHeader("Cache-Control", "no-store")
	return r.JSON(newAPIKeyDefinition(created, keyText))
}

func (h *handler) getAPIKeys(r *web.Request) error {
	keys, err := h.apiKeys(r)
	if err != nil {
		return err
	}
	results := []apiKeyDefinition{}
	for _, k := range keys.List() {
		results = append(results, newAPIKeyDefinition(k, ""))
	}
	return r.JSON(map[string]any{"Results": results})
}

func (h *handler) editAPIKey(r *web.Request) error {
	keys, err1 := h.apiKeys(r)
	request, err2 := readAPIKeyRequest(r)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	r.NoContent()
	return keys.Edit(r.HTTP.Context(), request.ID, request.Name, request.grant())
}

func (h *handler) deleteAPIKey(r *web.Request) error {
	keys, err := h.apiKeys(r)
	if err != nil {
		return err
	}
	r.NoContent()
	return keys.Revoke(r.HTTP.Context(), r.Params.Get("id"))
}
