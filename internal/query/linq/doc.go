// Package linq runs index definitions that are written in C#. It implements the subset of LINQ
// queries and expressions that clients send.
//
// Start at Compile (map.go) and CompileReduce (reduce.go). The text is split into tokens
// (lexer.go), parsed into a tree (parser.go, tree.go), and compiled to Go closures (compile.go)
// that operate on dynamically typed values (value.go). One evaluation, for a document or for a
// group of rows, is called a run (run.go). Parameters named off are byte offsets in the text, for
// the positions of errors.
//
// A method chain is first converted to the equivalent query (chain.go). A query is a pipeline that
// each item passes through (pipeline.go), and that produces index entries (entries.go). The
// callable methods are listed in tables in list.go, set_ops.go, collection.go, text.go,
// date_method.go and field.go, and the functions in function.go, static.go and math.go. The type
// builtin (call.go) explains the rows of these tables. number.go, date.go and span.go describe
// numbers, dates and time spans.
//
// There is no .NET runtime. Anything that would need one fails to compile, as does any unknown
// name, so a definition that is accepted can run.
//
// Where C# and schemaless documents leave a choice, values behave as follows:
//
//   - A field that a document lacks has a missing value. It behaves like null, and value.isNull
//     reports true for both, but it produces no index field.
//   - A member of a null or missing value is missing.
//   - Null propagates: arithmetic with a null operand yields null.
//   - Division by zero, or by a null or missing value, is an indexing error for the document.
//   - Numbers are decimals unless C# gives them another type (number.go).
//   - Strings that look like dates have the members of dates.
//
// Any change that alters results must increment entry.Version, so that existing indexes are
// rebuilt.
//
// Definitions come from any user with permission to define indexes. Their length and nesting are
// limited, and so is the work for one document (limits.go). The package starts no goroutines and
// takes no locks. A Map or Reduce is not safe for concurrent use.
package linq
