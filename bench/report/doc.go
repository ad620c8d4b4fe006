// Package report renders the published benchmark figures from the stored results of one run: the
// page docs/reference/benchmarks.md, and the table in README.md.
//
// Start at Sections (rows.go), which selects the workloads, and at Files (render.go). The command
// "peers report" in bench/peers measures a Run. This package measures nothing, and belongs to the
// main module, so that the ordinary tests notice a page that differs from the results.
package report
