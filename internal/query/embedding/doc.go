// Package embedding defines the vectors of vector search: their types, their forms in JSON, and the
// documents in which an embeddings task stores them.
//
// Start at Options.Parse. Package index/vector indexes the vectors. This package has no locks or
// goroutines.
package embedding
