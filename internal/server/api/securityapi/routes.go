package securityapi

import (
	"log/slog"
	"slices"

	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/openapi"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// handler holds the dependencies of this package's routes.
type handler struct {
	env    *web.Env
	server *server.Server
	log    *slog.Logger
}

// Routes returns the routes for certificates, join tokens, API keys and logins, the audit log, the
// secret store, and encryption keys.
func Routes(env *web.Env) []web.Route {
	h := &handler{
		env:    env,
		server: env.Server,
		log:    env.Log,
	}
	return slices.Concat(
		h.certificateRoutes(),
		h.serverCertificateRoutes(),
		h.apiKeyRoutes(),
		h.ssoRoutes(),
		h.auditRoutes(),
		h.secretStoreRoutes(),
		h.encryptionKeyRoutes(),
	)
}

// certificateRoutes returns the routes for client certificates, the cluster's certificate
// authority, join tokens, and the caller's own identity.
func (h *handler) certificateRoutes() []web.Route {
	const grant = "Name: string, SecurityClearance: string, Permissions?: object | null"
	const token = "Id: string, Name: string, Role: string, CreatedBy: string, NotAfter: string, MaxUses: int, Uses: int"
	const authority = "200 {Authorities: {Id: string, State: string, NotAfter: string, Certificate: string}[], " +
		"Nodes: {NodeTag: string, Authority: string, NotAfter: string | null, Current: bool}[]}"
	requestID := []openapi.Param{web.RequestIDParam}
	return web.InGroup("Certificates", []web.Route{
		{
			Method: "GET", Path: "/admin/certificates", Permission: access.Operate,
			Handler: h.getCertificates,
			Summary: "Lists the registered certificates.",
			Query: []openapi.Param{
				{"thumbprint", "string", "only the certificate with this thumbprint"},
				{"name", "string", "only those with this name"},
				{"metadataOnly", "bool", "leave out the certificates themselves"},
				{"start", "int = 0", "number of results to skip"},
				{"pageSize", "int", "maximum number of results"},
			},
			Responses: []string{
				"200 {Results: {" + grant +
					", Thumbprint: string, NotBefore: string, NotAfter: string, PublicKeyPinningHash: string, Certificate?: string" +
					", CollectionPrimaryKey: string, CollectionSecondaryKeys: string[]}[]}",
				"404",
			},
		},
		{
			Method: "POST", Path: "/admin/certificates", Permission: access.Operate,
			Handler:   h.postCertificate,
			Summary:   "Creates and registers a client certificate.",
			Query:     requestID,
			Bodies:    []string{"{" + grant + ", Password?: string | null, NotAfter?: string}"},
			Responses: []string{"201 application/zip"},
		},
		{
			Method: "PUT", Path: "/admin/certificates", Permission: access.Operate,
			Handler:   h.putCertificate,
			Summary:   "Registers an existing certificate.",
			Query:     requestID,
			Bodies:    []string{"{" + grant + ", Certificate: string, Password?: string | null, ...}"},
			Responses: []string{"204"},
		},
		{
			Method: "DELETE", Path: "/admin/certificates", Permission: access.Operate,
			Handler:   h.deleteCertificate,
			Summary:   "Revokes a certificate.",
			Query:     []openapi.Param{{"thumbprint!", "string", "its SHA-1 hash in hexadecimal"}, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/admin/certificates/edit", Permission: access.Operate,
			Handler:   h.editCertificate,
			Summary:   "Replaces the name and the permissions of a certificate.",
			Query:     requestID,
			Bodies:    []string{"{" + grant + ", Thumbprint: string}"},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/admin/certificates/authority", Permission: access.Operate,
			Handler:   h.getAuthority,
			Summary:   "Lists the cluster's certificate authorities, and the certificate of each node.",
			Responses: []string{authority},
		},
		{
			Method: "POST", Path: "/admin/certificates/authority/rotate", Permission: access.AdminCluster,
			Handler: h.rotateAuthority,
			Summary: "Replaces the cluster's certificate authority.",
			Query: []openapi.Param{
				{"now", "bool", "revoke all join tokens, and retire the old authority without waiting for nodes that are down"},
			},
			Responses: []string{authority},
		},
		{
			Method: "GET", Path: "/admin/join-tokens", Permission: access.AdminCluster,
			Handler:   h.getJoinTokens,
			Summary:   "Lists the join tokens that have not expired.",
			Responses: []string{"200 {Results: {" + token + "}[]}"},
		},
		{
			Method: "POST", Path: "/admin/join-tokens", Permission: access.AdminCluster,
			Handler:   h.postJoinToken,
			Summary:   "Creates a token with which nodes join the cluster.",
			Bodies:    []string{"{Name?: string, Role?: string, ValidForSec?: int, MaxUses?: int}"},
			Responses: []string{"201 {" + token + ", Token: string, Command: string}"},
		},
		{
			Method: "DELETE", Path: "/admin/join-tokens", Permission: access.AdminCluster,
			Handler:   h.deleteJoinToken,
			Summary:   "Revokes a join token.",
			Query:     []openapi.Param{{"id!", "string", "its ID"}},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/certificates/whoami", Permission: access.AnyUser,
			Handler: h.getWhoAmI,
			Summary: "Returns the name and the permissions of the caller.",
			Responses: []string{"200 {" + grant + ", Thumbprint: string, Via: string, UnsecuredUrls: string[], Secured: bool, " +
				"Playground?: {NextReset: string, ResetInMs: int, MaxDatabases: int, MaxDatabaseBytes: int, MaxBodyBytes: int}}"},
		},
	})
}

func (h *handler) serverCertificateRoutes() []web.Route {
	return web.InGroup("Server certificates", []web.Route{
		{
			Method: "GET", Path: "/admin/certificates/server", Permission: access.Operate,
			Handler: h.getServerCertificates,
			Summary: "Lists the certificates that this node shows to clients, in the order of preference.",
			Responses: []string{
				"200 {Results: {Source: string, Thumbprint: string, Names: string[], Issuer: string, NotBefore: " +
					"string, NotAfter: string, RenewAt: string | null}[], AcmeError: string | null}",
			},
		},
		{
			Method: "POST", Path: "/admin/certificates/replace-cluster-cert", Permission: access.AdminCluster,
			Handler:   h.replaceServerCertificate,
			Summary:   "Replaces the server certificate that all nodes show to clients.",
			Query:     []openapi.Param{{"replaceImmediately", "bool", "ignored: each node switches within a second"}, web.RequestIDParam},
			Bodies:    []string{"{Certificate: string, Password?: string | null, ...}"},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/admin/certificates/refresh", Permission: access.AdminCluster,
			Handler:   h.refreshServerCertificate,
			Summary:   "Reloads this node's server certificate from its file or program.",
			Responses: []string{"204"},
		},
	})
}

func (h *handler) apiKeyRoutes() []web.Route {
	const (
		grant  = "Name?: string, SecurityClearance: string, Permissions?: object | null"
		listed = "Id: string, Account: string, Name: string, SecurityClearance: string, Permissions: object, " +
			"CreatedAt: string, NotAfter: string | null, LastUsed: string | null"
		loginKey = "{PublicKey: string}"
	)
	requestID := []openapi.Param{web.RequestIDParam}
	return web.InGroup("API keys", []web.Route{
		{
			Method: "GET", Path: "/admin/api-keys", Permission: access.Operate,
			Handler:   h.getAPIKeys,
			Summary:   "Lists the API keys, without their secrets.",
			Responses: []string{"200 {Results: {" + listed + "}[]}"},
		},
		{
			Method: "POST", Path: "/admin/api-keys", Permission: access.Operate,
			Handler:   h.postAPIKey,
			Summary:   "Creates an API key, and returns it this one time.",
			Bodies:    []string{"{Account: string, " + grant + ", NotAfter?: string | null}"},
			Responses: []string{"201 {Key: string, " + listed + "}"},
		},
		{
			Method: "DELETE", Path: "/admin/api-keys", Permission: access.Operate,
			Handler:   h.deleteAPIKey,
			Summary:   "Revokes an API key with its tokens and sessions.",
			Query:     []openapi.Param{{"id!", "string", "the key's ID"}, web.RequestIDParam},
			Responses: []string{"204"},
		},
		{
			Method: "POST", Path: "/admin/api-keys/edit", Permission: access.Operate,
			Handler:   h.editAPIKey,
			Summary:   "Replaces the name and the permissions of an API key.",
			Query:     requestID,
			Bodies:    []string{"{Id: string, " + grant + "}"},
			Responses: []string{"204"},
		},
		{
			Method: "GET", Path: "/.well-known/rookery-login", Permission: access.Anyone,
			Handler:   h.getLoginKey,
			Summary:   "Returns the public key to which logins at this node are encrypted.",
			Responses: []string{"200 " + loginKey},
		},
		{
			Method: "POST", Path: "/login", Permission: access.Anyone,
			Handler:   h.postLogin,
			Summary:   "Exchanges the proof of an API key for a bearer token.",
			Query:     []openapi.Param{{"origin!", "string", "scheme, host and port that the client has connected to"}},
			Bodies:    []string{"application/octet-stream"},
			Responses: []string{"200 application/octet-stream", "421 " + loginKey},
		},
		{
			Method: "POST", Path: "/oauth/token", Permission: access.Anyone,
			Handler: h.postOAuthToken,
			Summary: "Exchanges an API key for a bearer token, with OAuth's client credentials grant.",
			Bodies:  []string{"application/x-www-form-urlencoded {grant_type: string, client_id?: string, client_secret?: string}"},
			Responses: []string{
				"200 {access_token: string, token_type: string, expires_in: int}",
				"400 {error: string, error_description: string}", "401 {error: string, error_description: string}",
			},
		},
		{
			Method: "POST", Path: "/studio-session", Permission: access.Anyone,
			Handler:   h.postStudioSession,
			Summary:   "Signs in to the Studio with an API key, and sets a cookie.",
			Bodies:    []string{"{Key: string}"},
			Responses: []string{"204"},
		},
		{
			Method: "DELETE", Path: "/studio-session", Permission: access.Anyone,
			Handler:   h.deleteStudioSession,
			Summary:   "Signs out of the Studio.",
			Responses: []string{"204"},
		},
	})
}

func (h *handler) auditRoutes() []web.Route {
	return web.InGroup("Audit log", []web.Route{
		{
			Method: "GET", Path: "/admin/audit", Permission: access.Operate,
			Handler: h.getAudit,
			Summary: "Lists this node's audit log, newest first.",
			Query: []openapi.Param{
				{"pageSize", "int = 100", "maximum number of results, up to 1,000"}, {"before", "int", "only entries with a lower number"},
			},
			Responses: []string{`200 {Results: {Number: int, Time: string, Caller: string, Credential: string, Via: string, From: string, Action: string, Target: string,
				Proxy: string, Outcome: string, Status: int, Reason: string, Count: int}[]}`},
		},
		{
			Method: "GET", Path: "/admin/audit/verify", Permission: access.Operate,
			Handler:   h.getAuditVerification,
			Summary:   "Checks that this node's audit log was not changed.",
			Responses: []string{"200 {Valid: bool, Entries: int, Anchored: int, Problems: string[]}"},
		},
		{
			Method: "GET", Path: "/admin/audit/anchors", Permission: access.Operate,
			Handler:   h.getAuditAnchors,
			Summary:   "Lists the anchors of all nodes' audit logs.",
			Responses: []string{"200 {Results: {NodeTag: string, NodeId: string, First: int, Number: int, Hash: string}[]}"},
		},
	})
}

func (h *handler) secretStoreRoutes() []web.Route {
	named := []openapi.Param{{"name!", "string", "the name of the secret"}, web.RequestIDParam}
	return web.InGroup("Secret store", []web.Route{
		{
			Method: "GET", Path: "/admin/secret-store", Permission: access.AdminCluster,
			Handler:   h.getStoredSecrets,
			Summary:   "Lists the secrets without their values.",
			Responses: []string{"200 {Results: {Name: string, UpdatedAt: string, UpdatedBy: string}[]}"},
		},
		{
			Method: "PUT", Path: "/admin/secret-store", Permission: access.AdminCluster,
			Handler:   h.putStoredSecret,
			Summary:   "Creates or replaces a secret.",
			Query:     named,
			Bodies:    []string{"*/*"},
			Responses: []string{"204"},
		},
		{
			Method: "DELETE", Path: "/admin/secret-store", Permission: access.AdminCluster,
			Handler:   h.deleteStoredSecret,
			Summary:   "Deletes a secret.",
			Query:     named,
			Responses: []string{"204", "404"},
		},
	})
}

func (h *handler) encryptionKeyRoutes() []web.Route {
	return web.InGroup("Server-wide database management", []web.Route{
		{
			Method: "POST", Path: "/admin/secrets", Permission: access.Operate,
			Handler:   h.postEncryptionKey,
			Summary:   "Stores the encryption key for a new encrypted database.",
			Query:     []openapi.Param{web.DatabaseNameParam, {"node", "string[]", "the tag of the node that receives the request"}},
			Bodies:    []string{"text/plain string"},
			Responses: []string{"201"},
		},
		{
			Method: "GET", Path: "/admin/secrets/generate", Permission: access.Operate,
			Handler:   h.generateEncryptionKey,
			Summary:   "Generates a random encryption key without storing it.",
			Responses: []string{"200 text/plain string"},
		},
	})
}
