// Package memory determines how much memory the process may use, reports how it is used, and
// detects memory pressure.
//
// Start at [Detect] and [Machine.Limit] (machine.go), which find the limits set by cgroups and by
// the machine. [ProfileOf] derives the sizes of caches and buffers from the limit. [ReportNow]
// breaks down the memory in use.
//
// [PressureMonitor] and [Scavenger] are step functions. The caller passes in readings and the
// current time, and acts on the result.
//
// The package starts no goroutines and makes no calls to higher layers. Other packages read the
// current state from a [StatusHolder].
package memory
