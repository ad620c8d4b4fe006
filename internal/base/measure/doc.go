// Package measure provides a histogram of durations that is cheap enough for hot paths.
//
// Code that does the work calls Histogram.Observe. Code that reports on it takes a Distribution,
// which is a plain value. The package has no registry, goroutines or locks.
package measure
