package securityapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/audit"
	"github.com/rookerydb/rookery/internal/server/security/sso"
)

const (
	signInSeconds     = 600
	ssoConfigBytesMax = 32 << 10
)

func (h *handler) ssoRoutes() []web.Route {
	const config = "Issuer: string, ClientId: string, DeviceClientId?: string, Audience?: string, Scopes?: string[], " +
		"SessionMinutes?: int, CertificateAuthority?: string"
	const mapping = "{Claim: string, Value: string, SecurityClearance: string, Permissions?: object | null}"
	return web.InGroup("Single sign-on", []web.Route{
		{
			Method: "GET", Path: "/admin/sso", Permission: access.Operate,
			Handler:   h.withSSO(getSSOConfig),
			Summary:   "Returns the configuration of the identity provider, without its secret.",
			Responses: []string{"200 {" + config + "}"},
		},
		{
			Method: "PUT", Path: "/admin/sso", Permission: access.AdminCluster,
			Handler:   h.withSSO(putSSOConfig),
			Summary:   "Sets the identity provider.",
			Bodies:    []string{"{" + config + ", ClientSecret?: string}"},
			Responses: []string{"204"},
		},
		{
			Method: "DELETE", Path: "/admin/sso", Permission: access.AdminCluster,
			Handler:   h.withSSO(deleteSSOConfig),
			Summary:   "Turns single sign-on off, and keeps the mappings.",
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/sso/mappings", Permission: access.Operate,
			Handler:   h.withSSO(getMappings),
			Summary:   "Lists the mappings from claims to permissions.",
			Responses: []string{"200 {Results: " + mapping + "[]}"},
		},
		{
			Method: "PUT", Path: "/admin/sso/mappings", Permission: access.Operate,
			Handler:   h.withSSO(putMapping),
			Summary:   "Sets the permissions for one value of a claim.",
			Bodies:    []string{mapping},
			Responses: []string{"204"},
		},
		{
			Method: "DELETE", Path: "/admin/sso/mappings", Permission: access.Operate,
			Handler:   h.withSSO(deleteMapping),
			Summary:   "Deletes a mapping.",
			Query:     []openapi.Param{{"claim!", "string", "the name of the claim"}, {"value!", "string", "its value"}},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/sso", Permission: access.Anyone,
			Handler:   h.withSSO(getSSOProvider),
			Summary:   "Returns what a client needs to sign in with the identity provider, or an empty object.",
			Responses: []string{"200 {Issuer?: string, DeviceClientId?: string, Scopes?: string[]}"},
		},
		{
			Method: "POST", Path: "/sso/begin", Permission: access.Anyone,
			Handler:   h.withSSO(h.beginSignIn),
			Summary:   "Starts a sign-in to the Studio, and returns the address of the provider's page.",
			Responses: []string{"200 {Url: string}"},
		},
		{
			Method: "POST", Path: "/sso/complete", Permission: access.Anyone,
			Handler:   h.withSSO(h.completeSignIn),
			Summary:   "Exchanges the query string from the provider for a session cookie.",
			Bodies:    []string{"{Query: string}"},
			Responses: []string{"204"},
		},
	})
}

func (h *handler) withSSO(handle func(*web.Request, *security.SSO) error) func(*web.Request) error {
	return func(r *web.Request) error {
		if h.server.Security() == nil {
			return &web.UnsupportedError{What: "single sign-on on an unsecured server", Hint: "start the server with --secure"}
		}
		return handle(r, h.server.Security().SSO())
	}
}

// decodeStrictly rejects unknown properties, because a misspelled one could weaken a configuration.
func decodeStrictly(r *web.Request, into any) error {
	body, err := r.ReadObject()
	if err != nil {
		return err
	}
	if len(body.Raw()) > ssoConfigBytesMax {
		return fault.Errorf(fault.TooLarge, "the request body has more than %d KiB", ssoConfigBytesMax>>10)
	}
	decoder := json.NewDecoder(bytes.NewReader(body.Raw()))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return fault.Errorf(fault.Invalid, "the request body is invalid: %v", err)
	}
	return nil
}

func getSSOConfig(r *web.Request, s *security.SSO) error {
	config, err := s.Config()
	if err != nil {
		return err
	}
	return r.JSON(config)
}

func putSSOConfig(r *web.Request, s *security.SSO) error {
	var config sso.Config
	if err := decodeStrictly(r, &config); err != nil {
		return err
	}
	setAuditTarget(r, "issuer=%.200q client=%.200q", config.Issuer, config.ClientID)
	r.NoContent()
	return s.Configure(r.HTTP.Context(), config)
}

func deleteSSOConfig(r *web.Request, s *security.SSO) error {
	r.NoContent()
	return s.Disable(r.HTTP.Context())
}

// mappingDefinition is the JSON form of an sso.Mapping.
type mappingDefinition struct {
	Claim, Value      string
	SecurityClearance access.Clearance
	Permissions       map[string]access.Level
}

func getMappings(r *web.Request, s *security.SSO) error {
	list := []mappingDefinition{}
	for _, m := range s.Mappings() {
		list = append(list, mappingDefinition{m.Claim, m.Value, m.Clearance, databasePermissions(m.Grant)})
	}
	return r.JSON(map[string]any{"Results": list})
}

func putMapping(r *web.Request, s *security.SSO) error {
	var d mappingDefinition
	if err := decodeStrictly(r, &d); err != nil {
		return err
	}
	setAuditTarget(r, "claim=%.255q value=%.255q clearance=%.30s access=%v", d.Claim, d.Value, d.SecurityClearance, d.Permissions)
	grant := access.Grant{Clearance: d.SecurityClearance, Databases: d.Permissions}
	r.NoContent()
	return s.PutMapping(r.HTTP.Context(), r.Caller, sso.Mapping{Grant: grant, Claim: d.Claim, Value: d.Value})
}

func deleteMapping(r *web.Request, s *security.SSO) error {
	m := sso.Mapping{Claim: r.Params.Get("claim"), Value: r.Params.Get("value")}
	setAuditTarget(r, "claim=%.255q value=%.255q", m.Claim, m.Value)
	r.NoContent()
	return s.DeleteMapping(r.HTTP.Context(), r.Caller, m)
}

func setAuditTarget(r *web.Request, format string, args ...any) {
	if r.Audit != nil {
		r.Audit.Target = fmt.Sprintf(format, args...)
	}
}

func getSSOProvider(r *web.Request, s *security.SSO) error {
	c, err := s.Config()
	if fault.Of(err) == fault.NotFound {
		return r.JSON(struct{}{})
	}
	if err != nil {
		return err
	}
	return r.JSON(map[string]any{"Issuer": c.Issuer, "DeviceClientId": cmp.Or(c.DeviceClientID, c.ClientID), "Scopes": c.AllScopes()})
}

func (h *handler) signInCookieName() string {
	return h.server.Security().SessionCookieName() + "-sign-in"
}

func (h *handler) beginSignIn(r *web.Request, s *security.SSO) error {
	if err := checkSignIn(r); err != nil {
		return err
	}
	address, secret, err := s.BeginSignIn(r.HTTP.Context(), r.HTTP.Host)
	if err != nil {
		return err
	}
	setCookie(r, h.signInCookieName(), secret, signInSeconds)
	return r.JSON(map[string]string{"Url": address})
}

func (h *handler) completeSignIn(r *web.Request, s *security.SSO) error {
	body, err := readCredential(r)
	if err := cmp.Or(checkSignIn(r), err); err != nil {
		return err
	}
	// A malformed request lacks the right state, and is refused for that.
	var request struct{ Query string }
	_ = json.Unmarshal(body, &request)
	response := security.SignInResponse{Source: r.HTTP.RemoteAddr, Host: r.HTTP.Host}
	response.Query, _ = url.ParseQuery(request.Query)
	if cookie, err := r.HTTP.Cookie(h.signInCookieName()); err == nil {
		response.Secret = cookie.Value
	}
	cookie, caller, err := s.CompleteSignIn(r.HTTP.Context(), response)
	if r.Caller = caller; err != nil {
		return err
	}
	h.setSessionCookie(r, cookie, 0)
	entry := r.AuditEntry()
	entry.Outcome, entry.Status = audit.Succeeded, r.Status
	h.server.Audit(entry)
	return nil
}
