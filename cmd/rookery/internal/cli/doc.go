// Package cli provides what all commands of the rookery program share: URL arguments, credentials,
// HTTP requests, output formats, usage errors and exit codes.
//
// Start at [DatabaseCommand], which builds a command that receives a [Remote], and [Requires],
// which declares its permission. A command prints results with [Show] or one of its variants,
// prints remarks with [Notef], and returns [Usagef] for a mistake in the command line.
// [FinalizeCommandTree] adds the common checks and help texts to the complete tree.
//
// A command runs on the caller's goroutine. The package has no locks, and its types are not safe
// for concurrent modification.
package cli
