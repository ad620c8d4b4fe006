// Package transform makes of a row of the change feed what an ETL task sends: by a script, or as it is.
//
// Start at Compile (compile.go) and Transformer.Apply (apply.go). scan.go finds what a script names, and check.go refuses what cannot work. wrap.go puts the functions of functions.js
// around it; they end in host.go and emit.go. quick.go runs the simplest scripts without the engine.
// docs/etl-scripts.md is the reference for users, and docs/adr/0097-etl-sources-and-scripts.md has the reasons.
//
// It knows nothing of batches or connections. A Transformer serves any number of goroutines.
package transform
