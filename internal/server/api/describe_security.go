package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeSecurity() []openapi.Route {
	const grant = "Name: string, SecurityClearance: string, Permissions?: object | null"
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
		{At: "GET /certificates/whoami", Does: "Returns the name and the permissions of the caller.", Gives: []string{"200 {" + grant + ", Thumbprint: string}"}},
	}
}
