package reduce

import (
	"context"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

// Function is the reduce function of an index definition. Rows are JSON objects.
//
// A large group is reduced in steps: Reduce is called on some of its rows, and the partial results
// are then passed to Reduce as rows, though never a single result alone. The final result must not
// depend on how the rows are divided among the calls, or on their order. For a small group, Reduce
// receives all rows at once.
type Function interface {
	// AppendKey appends the values of the row's group key to dst. It must append the same number of
	// values for every row. Numbers are compared by value.
	AppendKey(dst []jsondoc.Value, row jsondoc.Value) ([]jsondoc.Value, error)
	// Reduce combines one or more rows of a group and appends the result to dst as a document. It
	// must not retain rows or dst.
	Reduce(ctx context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error)
}

// A GeneralFunction can drop or multiply rows before it groups them, and can have any number of outputs
// for a group. Its method Reduce computes only partial results.
type GeneralFunction interface {
	Function
	// Expand returns the rows that take the place of a map result.
	Expand(ctx context.Context, row jsondoc.Doc) ([]jsondoc.Doc, error)
	// Finish is like Reduce for all rows and partial results of a group. The result is an object, or an
	// array of no or several objects.
	Finish(ctx context.Context, dst []byte, rows []jsondoc.Value) ([]byte, error)
}
