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
				{"dryRun", "bool", "checks the whole file and writes nothing; the report has the first 20 documents as Preview"},
				{"limit", "int", "number of items after which a dry run stops"},
				{"source", "string", "name of the file; documents without an ID then get the same ID each time, so that a repeated import doubles nothing"},
				{"format", "'dump' | 'lines' | 'array' | 'document' | 'csv'", "file format (default: detected)"},
				{"from", "'json' | 'mongodb' | 'couchdb' | 'dynamodb' | 'elasticsearch' | 'postgresql' | 'postgresql-copy' | 'ravendb'", "the database that wrote the file (default: detected); json converts nothing"},
				{"path", "string", "the property that holds the array of documents, such as data or hits.hits"},
				{"key", "string[]", "the properties that make the ID, such as DynamoDB's partition key and sort key"},
				{"encoding", "string", "text encoding, such as utf-8, utf-16 or windows-1252 (default: detected)"},
				{"delimiter", "string", "CSV delimiter: one character, or tab (default: detected)"},
				{"header", "string", "number of the CSV line with the column names, or none (default: detected)"},
				{"decimal", "'.' | ','", "decimal separator of formatted numbers in CSV, such as 1.234,50 or 1,234.50"},
				{"dateOrder", "'dmy' | 'mdy'", "order of day and month in CSV dates such as 01/02/2024"},
				{"null", "string", "CSV cell that stands for null, such as NULL"},
				{"column", "string[]", "HEADER=TYPE sets the type of a CSV column: text, number, boolean, date, json, array, mixed or skip; #3 is the third column"},
				{"rename", "string[]", "HEADER=NAME sets the field name of a CSV column"},
				{"maxErrors", "int = 0", "number of invalid items to skip and report before the import stops; SkipCorruptedData skips all of them"},
				{"resume", "string", "the Mark of a stopped import of the same file, to resume it"},
				{"size", "int", "of the file in bytes, for whoever watches the progress"},
				collections, kinds,
				{"collection", "string", "collection for documents without one"},
				{"id", "string", "the property whose text or number is the id of documents that have no @metadata.@id"},
				{"idPrefix", "string", "prefix for IDs taken from `id` or from another database's keys (default: none), or created by the server (default: the collection, such as users/)"},
			},
			Takes: []string{"multipart/form-data", "*/*"}, Gives: []string{"200 {Message: string, Items: {[kind]: object}, ...}"},
		},
	}
}
