package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeConnectionStrings() []openapi.Route {
	kind := openapi.Param{"type", "string", connectionTypesWanted}
	changed := []string{"200 {RaftCommandIndex: int}"}
	return []openapi.Route{
		{
			At: "PUT /databases/{db}/admin/connection-strings", Does: "Creates or replaces a connection string, without connecting.",
			Query: []openapi.Param{requestID}, Takes: []string{"ConnectionString"}, Gives: changed,
		},
		{
			At: "GET /databases/{db}/admin/connection-strings", Does: "Returns connection strings, with masks in place of their secrets.",
			Query: []openapi.Param{{"connectionStringName", "string", "only the one with this name"}, {"name", "string", "the same"}, kind},
			Gives: []string{`200 {RavenConnectionStrings: {[name]: ConnectionString}, SqlConnectionStrings: {[name]: ConnectionString}, OlapConnectionStrings: {[name]: ConnectionString},
				ElasticSearchConnectionStrings: {[name]: ConnectionString}, QueueConnectionStrings: {[name]: ConnectionString},
				Results: {Name: string, Type: string, Target: {Driver: string | null, Location: string}, UsedBy: string[], ServerWide: bool}[]}`},
		},
		{
			At: "DELETE /databases/{db}/admin/connection-strings", Does: "Deletes a connection string that no task uses.",
			Query: []openapi.Param{{"connectionString", "string", "its name"}, {"name", "string", "the same"}, kind, requestID}, Gives: changed,
		},
		{
			At: "POST /databases/{db}/admin/connection-strings/test", Does: "Connects with a connection string, and reports what is missing.",
			Query: []openapi.Param{
				{"name", "string", "a stored connection string, in place of a body"},
				kind,
				{"taskType", "string", "the type of task to test it for, such as Replication; by default, ETL"},
				{"allowNonEncrypted", "bool", "connect without TLS although the database is encrypted"},
			},
			Takes: []string{"ConnectionString"}, Gives: []string{"200 {Reachable: bool, Server: string, Error: string, Missing: string[], Guarantee: string, Note: string}"},
		},
	}
}

func connectionTypes() []openapi.Type {
	return []openapi.Type{{
		Name: "ConnectionString", Means: "The other properties depend on `Type`: see [connection strings](connection-strings.md).",
		Is: `{Name?: string | null, Type: string, ...}`,
	}}
}
