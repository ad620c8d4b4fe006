package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeSecurity() []openapi.Route {
	const grant = "Name: string, SecurityClearance: string, Permissions?: object | null"
	const token = "Id: string, Name: string, Role: string, CreatedBy: string, NotAfter: string, MaxUses: int, Uses: int"
	const authority = "200 {Authorities: {Id: string, State: string, NotAfter: string, Certificate: string}[], Nodes: {NodeTag: string, Authority: string, NotAfter: string | null, Current: bool}[]}"
	once := []openapi.Param{requestID}
	return []openapi.Route{
		{
			At: "POST /admin/certificates", Does: "Creates and registers a client certificate.", Query: once,
			Takes: []string{"{" + grant + ", Password?: string | null, NotAfter?: string}"}, Gives: []string{"201 application/zip"},
		},
		{
			At: "PUT /admin/certificates", Does: "Registers an existing certificate.", Query: once,
			Takes: []string{"{" + grant + ", Certificate: string, Password?: string | null, ...}"}, Gives: []string{"204"},
		},
		{
			At: "GET /admin/certificates", Does: "Lists the registered certificates.",
			Query: []openapi.Param{
				{"thumbprint", "string", "only this one"},
				{"name", "string", "only those with this name"},
				{"metadataOnly", "bool", "leave out the certificates themselves"},
				{"start", "int = 0", "number of results to skip"},
				{"pageSize", "int", "maximum number of results"},
			},
			Gives: []string{"200 {Results: {" + grant + ", Thumbprint: string, NotBefore: string, NotAfter: string, PublicKeyPinningHash: string, Certificate?: string}[]}", "404"},
		},
		{
			At: "POST /admin/certificates/edit", Does: "Replaces the name and the permissions of a certificate.", Query: once,
			Takes: []string{"{" + grant + ", Thumbprint: string}"}, Gives: []string{"204"},
		},
		{At: "DELETE /admin/certificates", Does: "Revokes a certificate.", Query: []openapi.Param{{"thumbprint!", "string", "its SHA-1 hash in hexadecimal"}, requestID}, Gives: []string{"204"}},
		{At: "GET /admin/certificates/authority", Does: "Lists the cluster's certificate authorities, and the certificate of each node.", Gives: []string{authority}},
		{
			At: "POST /admin/certificates/authority/rotate", Does: "Replaces the cluster's certificate authority.",
			Query: []openapi.Param{{"now", "bool", "revoke all join tokens, and retire the old authority without waiting for nodes that are down"}}, Gives: []string{authority},
		},
		{At: "GET /admin/join-tokens", Does: "Lists the join tokens that have not expired.", Gives: []string{"200 {Results: {" + token + "}[]}"}},
		{
			At: "POST /admin/join-tokens", Does: "Creates a token with which nodes join the cluster.",
			Takes: []string{"{Name?: string, Role?: string, ValidForSec?: int, MaxUses?: int}"}, Gives: []string{"201 {" + token + ", Token: string, Command: string}"},
		},
		{At: "DELETE /admin/join-tokens", Does: "Revokes a join token.", Query: []openapi.Param{{"id!", "string", "its ID"}}, Gives: []string{"204"}},
		{At: "GET /certificates/whoami", Does: "Returns the name and the permissions of the caller.", Gives: []string{"200 {" + grant + ", Thumbprint: string, Via: string, UnsecuredUrls: string[], Secured: bool}"}},
	}
}
