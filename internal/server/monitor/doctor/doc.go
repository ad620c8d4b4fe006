// Package doctor names the faults of a cluster from a debug package or a data directory.
//
// ReadPackage and ReadDataDir load the Evidence. Diagnose replays the metrics of each node through
// the rules of package alert (replay.go), so it also finds faults that have passed, and then puts
// causes before their effects.
//
// The evidence may be damaged, or come from a stranger: sizes are limited, and printed lines have no
// control characters. The package reads no clock, starts no goroutines and has no locks.
package doctor
