package api

import (
	"slices"

	"github.com/rookerydb/rookery/internal/server/openapi"
)

var (
	forSpreadsheet     = openapi.Param{"spreadsheet", "bool", "write CSV for Excel and other spreadsheets instead of the exact form: text never becomes a formula, number or date"}
	spreadsheetDecimal = openapi.Param{"decimal", "'.' | ','", "decimal separator for spreadsheets; a comma makes the semicolon the default delimiter"}
)

func describeTransfer() []openapi.Route {
	operation := openapi.Param{"operationId", "int", "of operations/next-operation-id: its state is Completed when all was written, and says why when not"}
	kinds := openapi.Param{"operateOnTypes", "string", "comma-separated item types; overrides the property of the same name"}
	collections := openapi.Param{"collections", "string[]", "only these, in place of the member of the same name"}
	export := []openapi.Param{
		operation, nodeTag,
		{"format", "'dump' | 'lines' | 'csv'", "dump: all kinds of items; lines (JSON lines) and csv: documents alone"},
		{"compression", "'none' | 'gzip' | 'zstd'", "dumps have gzip unless asked otherwise, the others none"},
		{"columns", "string", "of csv: names with commas between them, as @id,Name,Address.City; without them there is one for all that documents have, and documents are read twice"},
		{"delimiter", "string", "CSV delimiter"},
		forSpreadsheet, spreadsheetDecimal, collections, kinds,
	}
	file := []string{"200 application/octet-stream", "200 application/x-ndjson", "200 text/csv"}
	return []openapi.Route{
		{
			At: "POST /databases/{db}/smuggler/export", Does: "Exports the database to a file.",
			Query: export, Takes: []string{"TransferOptions"}, Gives: file,
		},
		{
			At: "GET /databases/{db}/smuggler/export", Does: "Exports the database, with the options in the URL.",
			Query: append(slices.Clip(export), openapi.Param{"options", "string", "TransferOptions, as JSON"}), Gives: file,
		},
		{
			At: "POST /databases/{db}/smuggler/import", Does: "Imports a file into the database. Existing documents with the same ID are overwritten.",
			Query: []openapi.Param{
				operation, nodeTag,
				{"format", "'dump' | 'lines' | 'csv'", "where the first bytes would tell something else"},
				{"delimiter", "string", "CSV delimiter"},
				{"decimal", "'.' | ','", "of csv whose numbers are written for people, as 1.234,50 or 1,234.50: their decimal mark; without it, only numbers of JSON are numbers"},
				{"maxErrors", "int = 0", "number of invalid items to skip and report before the import stops; SkipCorruptedData skips all of them"},
				{"resume", "string", "the Mark of a stopped import of the same file, to resume it"},
				{"size", "int", "of the file in bytes, for whoever watches the progress"},
				collections, kinds,
				{"collection", "string", "collection for documents without one"},
				{"id", "string", "the property whose text or number is the id of documents that have no @metadata.@id"},
				{"idPrefix", "string", "prefix for IDs taken from `id` (default: none) or created by the server (default: the collection, such as users/)"},
			},
			Takes: []string{"multipart/form-data", "*/*"}, Gives: []string{"200 {Message: string, Items: {[kind]: object}, ...}"},
		},
	}
}
