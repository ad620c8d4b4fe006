// Package lazyfile provides a file that can give up its descriptor while it is not in use.
//
// Start at [Open] and [File.Release]. A descriptor is released only if all changes that were made
// through it are durable. The operating system need not report a failed write-back to a descriptor
// that is opened later, so a sync through a new descriptor would prove nothing.
//
// The package starts no goroutines.
package lazyfile
