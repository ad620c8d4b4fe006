package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeAPIKeys() []openapi.Route {
	const (
		grant    = "Name?: string, SecurityClearance: string, Permissions?: object | null"
		listed   = "Id: string, Account: string, Name: string, SecurityClearance: string, Permissions: object, CreatedAt: string, NotAfter: string | null, LastUsed: string | null"
		loginKey = "{PublicKey: string}"
	)
	once := []openapi.Param{requestID}
	return []openapi.Route{
		{
			At: "POST /admin/api-keys", Does: "Creates an API key, and returns it this one time.",
			Takes: []string{"{Account: string, " + grant + ", NotAfter?: string | null}"}, Gives: []string{"201 {Key: string, " + listed + "}"},
		},
		{At: "GET /admin/api-keys", Does: "Lists the API keys, without their secrets.", Gives: []string{"200 {Results: {" + listed + "}[]}"}},
		{
			At: "POST /admin/api-keys/edit", Does: "Replaces the name and the permissions of an API key.", Query: once,
			Takes: []string{"{Id: string, " + grant + "}"}, Gives: []string{"204"},
		},
		{At: "DELETE /admin/api-keys", Does: "Revokes an API key with its tokens and sessions.", Query: []openapi.Param{{"id!", "string", "the key's ID"}, requestID}, Gives: []string{"204"}},
		{At: "GET /.well-known/rookery-login", Does: "Returns the public key to which logins at this node are encrypted.", Gives: []string{"200 " + loginKey}},
		{
			At: "POST /login", Does: "Exchanges the proof of an API key for a bearer token.",
			Query: []openapi.Param{{"origin!", "string", "scheme, host and port that the client has connected to"}},
			Takes: []string{"application/octet-stream"}, Gives: []string{"200 application/octet-stream", "421 " + loginKey},
		},
		{At: "POST /studio-session", Does: "Signs in to the Studio with an API key, and sets a cookie.", Takes: []string{"{Key: string}"}, Gives: []string{"204"}},
		{At: "DELETE /studio-session", Does: "Signs out of the Studio.", Gives: []string{"204"}},
	}
}
