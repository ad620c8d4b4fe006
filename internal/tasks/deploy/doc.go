// Package deploy moves definitions between environments: it represents indexes, tasks and policies
// as small JSON files for version control.
//
// Start at Kind (kind.go). The caller supplies one Kind for each type of definition, which reads
// and writes the definitions of one database. Export returns their files, and NewPlan (plan.go)
// compares files with them. text.go defines what a file omits and how it is formatted. See
// docs/adr/0103-definitions-as-files.md.
//
// The package starts no goroutines and reads no files.
package deploy
