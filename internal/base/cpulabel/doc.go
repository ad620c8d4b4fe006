// Package cpulabel marks goroutines with the work that they do, so that a CPU profile can be summed
// by index, task, operation and query.
//
// The marks are pprof labels. A goroutine passes them on to the goroutines that it starts. They are
// set whether or not a profile is being taken, so a profile also attributes work that began earlier.
package cpulabel
