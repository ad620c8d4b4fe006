// Package rollup applies the time series policies of one open database: it aggregates completed
// time frames, and removes entries that are past their retention time.
//
// Start at Apply (pass.go), which does all the work that is due at a given instant. Package job
// calls it at the configured interval. Package timeseries defines what a policy does to a series,
// and the command database.ApplySeriesPolicies carries it out in bounded steps, so that other
// writes can proceed in between.
package rollup
