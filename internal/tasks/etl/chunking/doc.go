// Package chunking splits text into chunks that are short enough for an embedding model.
//
// Start at Options.Split. The package has no state.
package chunking
