// Package openapi generates an OpenAPI 3.1 document from short descriptions of the routes of an
// HTTP API.
//
// Types are written in a TypeScript-like notation, which is compact and widely understood. The same
// text appears in the documentation:
//
//	{Id: string, ChangeVector?: string, Tags: string[], Counts: {[name]: int}, Status: 'Open' | 'Closed' | null, ...}
//
// The built-in types are string, int, number, bool, null, time (RFC 3339), span (a time span such
// as "1.02:03:04"), object (any object) and any. Spec.Types defines further names. A question mark
// marks an optional property, and "..." marks an object that may have additional properties.
//
// Start at Spec (spec.go). notation.go parses types, and document.go writes the document.
// file_schema.go derives JSON Schemas for files from the same types.
package openapi
