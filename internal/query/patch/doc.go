// Package patch changes documents with scripts and JSON patches. It first computes what a patch
// would write, and applies those writes in a separate step.
//
// Start at Runner.Plan (plan.go). It runs the script of a Request on a snapshot and returns a Plan,
// which records the reads and the pending writes. The document that the Request names is the
// target. This is optimistic concurrency control: Plan.IsValid checks that the reads would return
// the same in a later state, and Plan.Apply performs the writes.
//
// A database runs one write transaction at a time, which this package calls the writer. Package
// database computes plans before it enters the writer, which then only has to validate and apply
// them. If a plan is invalid, the patch is planned again in the writer. One database command, such
// as a batch, may consist of several puts, deletes and patches; its patches share a PlanState. See
// docs/internals/adr/0024-patching.md for the reasons.
//
// Runner.planOverwrite plans simple changes of a large target without decompressing all of it.
// Runner.PlanScript plans a script that has no target, such as the script of a queue sink.
//
// The database functions that scripts can call (host functions) are listed in host.Call (host.go).
// A script sees its own pending writes, which are invisible to everything else. They are applied in
// order, and only if the script succeeds.
//
// A Runner belongs to an open database, and its script engine to the server. The package takes no
// locks and starts no goroutines.
package patch
