// Package schemaaudit checks the stored documents of a collection against a schema. It only reads,
// and has no locks or goroutines.
package schemaaudit
