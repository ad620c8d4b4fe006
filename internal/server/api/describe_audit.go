package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeAudit() []openapi.Route {
	return []openapi.Route{
		{
			At: "GET /admin/audit", Does: "Lists this node's audit log, newest first.",
			Query: []openapi.Param{{"pageSize", "int = 100", "maximum number of results, up to 1,000"}, {"before", "int", "only entries with a lower number"}},
			Gives: []string{`200 {Results: {Number: int, Time: string, Caller: string, Credential: string, Via: string, From: string, Action: string, Target: string,
				Outcome: string, Status: int, Reason: string, Count: int}[]}`},
		},
		{At: "GET /admin/audit/verify", Does: "Checks that this node's audit log was not changed.", Gives: []string{"200 {Valid: bool, Entries: int, Anchored: int, Problems: string[]}"}},
		{
			At: "GET /admin/audit/anchors", Does: "Lists the anchors of all nodes' audit logs.",
			Gives: []string{"200 {Results: {NodeTag: string, NodeId: string, First: int, Number: int, Hash: string}[]}"},
		},
	}
}

func describeSecretStore() []openapi.Route {
	named := []openapi.Param{{"name!", "string", "the name of the secret"}, requestID}
	return []openapi.Route{
		{At: "PUT /admin/secret-store", Does: "Creates or replaces a secret.", Query: named, Takes: []string{"*/*"}, Gives: []string{"204"}},
		{At: "GET /admin/secret-store", Does: "Lists the secrets without their values.", Gives: []string{"200 {Results: {Name: string, UpdatedAt: string, UpdatedBy: string}[]}"}},
		{At: "DELETE /admin/secret-store", Does: "Deletes a secret.", Query: named, Gives: []string{"204", "404"}},
	}
}
