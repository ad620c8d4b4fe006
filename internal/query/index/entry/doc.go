// Package entry defines index entries: the output of a map, before it is analyzed or stored. A map
// is the function in an index definition that turns an item, such as a document, into entries.
//
// Entry (entry.go) is one index entry, and Options (options.go) specifies how one of its fields is
// indexed. Every kind of definition produces these types, and all code that stores entries consumes
// them. Map (map.go) is a compiled map, independent of the language that it was written in.
//
// The package contains little more than types. It depends on neither documents nor indexes.
package entry
