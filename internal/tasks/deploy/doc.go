// Package deploy moves definitions between deployment environments, such as staging and production:
// it represents indexes, tasks and policies as small JSON files for version control. In this
// package, an environment is always such a deployment, never a storage environment.
//
// Start at Kind (kind.go). The caller supplies one Kind for each type of definition, which reads
// and writes the definitions of one database. Export returns the definitions as files. NewPlan
// (plan.go) compares files with the database, and returns the changes that would make the database
// match them. text.go defines what a file omits and how it is formatted, and warnings.go reports
// ignored properties. See docs/internals/adr/0103-definitions-as-files.md.
//
// The package starts no goroutines and reads no files.
package deploy
