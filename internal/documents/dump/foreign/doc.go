// Package foreign converts what other databases export into documents and items of Rookery, one parsed value at a time.
//
// Start at Converter.Convert (converter.go). Each database has a file with its Dialect and with the function that recognizes it;
// raven.go converts the items of RavenDB's dumps; shape.go says why a document may really be many. Whatever is changed or left out is
// counted in a Log (log.go), whose sentences users read. docs/format/dump.md has the tables of conversions.
//
// A conversion depends on nothing but the value and the options, so an import that is resumed gives the same documents. How a file is
// cut into values is the job of package dump.
package foreign
