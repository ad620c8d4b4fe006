// Package linq runs index definitions that are written in C#. It implements the subset of LINQ
// queries and expressions that clients send.
//
// Start at Compile (map.go) and CompileReduce (reduce.go). A map turns a document into index
// entries. In a map-reduce index these are called rows, and a reduce combines the rows that have
// the same key. The text of a map or reduce is split into tokens (lexer.go), parsed into a tree
// (parser.go, tree.go), and compiled to Go closures (compile.go) that operate on dynamically typed
// values. value.go lists their kinds, such as text, decimal and date. One evaluation, for a
// document or for a group of rows, is called a run (run.go). Code "fails the run" by recording an
// error in it. Parameters named off are byte offsets in the text, for the positions of errors.
//
// A method chain is first converted to the equivalent query (chain.go). A query is a pipeline that
// each item passes through (pipeline.go), and that produces index entries (entries.go). The
// callable methods are listed in tables in list.go, set_ops.go, collection.go, text.go,
// date_method.go and field.go, and the functions in function.go, static.go and math.go. The type
// builtin (call.go) explains how to read these tables. In the comments of their implementations,
// "the receiver" and "the argument" refer to the C# call, such as x and y in x.Take(y), not to the
// Go function. number.go, date.go and span.go describe numbers, dates and time spans. The last two
// are counted in ticks of 100 nanoseconds. Package dotnet has format strings and cultures.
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
