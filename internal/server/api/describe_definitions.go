package api

import "github.com/rookerydb/rookery/internal/server/openapi"

func describeDefinitions() []openapi.Route {
	return []openapi.Route{
		{
			At: "GET /databases/{db}/admin/definitions", Does: "Returns the indexes, tasks and policies of a database as files, without secrets.",
			Gives: []string{"200 {Definitions: {Kind: string, Name: string, File: string, Definition: object}[]}"},
		},
		{
			At: "POST /databases/{db}/admin/definitions", Does: "Compares files with the definitions of a database, and applies the differences unless one is refused.",
			Query: []openapi.Param{
				{"dryRun", "bool", "only compare"},
				{"prune", "bool", "delete the definitions that have no file"},
				{"plan", "string", "the Plan of a dry run: apply nothing if the differences are no longer those"},
			},
			Takes: []string{"{Definitions: {Kind?: string, Name?: string, File: string, Definition: any}[]}"},
			Gives: []string{"200 {Changes: {Kind: string, Name: string, File: string, Action: string, Note: string, Diff: string}[], Plan: string, Applied: bool}", "409 Failure"},
		},
	}
}
