// Package linq runs index definitions that are written in C#. It implements the subset of LINQ
// queries and expressions that clients send.
//
// Start at Compile (map.go). The text is split into tokens (lexer.go), parsed into a tree
// (parser.go, tree.go), and compiled to Go closures (compile.go) that operate on dynamically typed
// values (value.go). A method chain is first converted to the equivalent query (chain.go). A query
// is a pipeline that each item passes through (pipeline.go), and that produces index entries
// (entries.go). The callable methods are listed in tables in list.go, set_ops.go, collection.go,
// text.go, date_method.go and field.go, and the functions in function.go, static.go and math.go.
// number.go, date.go and span.go describe numbers, dates and time spans.
//
// There is no .NET runtime. Anything that would need one fails to compile, as does any unknown
// name, so a definition that is accepted can run.
//
// Where C# and schemaless documents leave a choice, values behave as follows:
//
//   - A member of a missing value is missing, and a missing value produces no index field.
//   - Null propagates.
//   - Division by zero, or by a missing value, is an indexing error for the document.
//   - Numbers are decimals unless C# gives them another type (number.go).
//   - Strings that look like dates have the members of dates.
//
// Any change that alters results must increment entry.Version.
//
// Definitions come from any user who may define indexes. Their length and nesting are limited, and
// so is the work for one document (limits.go). The package starts no goroutines and takes no locks.
// A Map or Reduce is not safe for concurrent use.
package linq
