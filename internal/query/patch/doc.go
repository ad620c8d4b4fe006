// Package patch changes documents by script: it says what a patch does to a state of the database, and does it.
//
// Start at Runner.Plan (plan.go): it runs the script of a Request on a snapshot and returns a Plan, which is what was read and what is to be
// written. Plan.Holds tells whether the same was read in a later state, Plan.Apply writes. Package database runs plans ahead and lets its one writer
// only check and apply them; why, in docs/adr/0024-patching.md.
//
// Runner.PlanScript does the same for a script without a document, such as that of a queue sink.
//
// What a script can ask of the database stands in host.go, in one table. It sees its own writes before anybody else does; they are carried out in their order when the
// script has ended well.
//
// A Runner belongs to an open database; the engine below it to the node. Nothing here locks or starts a goroutine.
package patch
