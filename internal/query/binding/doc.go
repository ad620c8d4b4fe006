// Package binding determines what the paths of a query refer to, and reads their values from a row.
//
// Start at Scope.Bind (scope.go), which every clause of a query, a subscription, a delete or a patch
// uses. It returns a Field (field.go): a slot, and a path in the documents of that slot. Slot 0 holds
// the document that the from clause names, and each alias of load, unnest or join has another. A Row
// (row.go) fills the slots. docs/internals/adr/0167-query-binding.md explains the rules.
//
// The package reads no storage. A Field is immutable; a Row belongs to one goroutine.
package binding
