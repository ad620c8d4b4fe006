// Package deploy moves definitions between environments: indexes, tasks and policies as small JSON files, for version control.
//
// Start at Kind (kind.go): the caller has one for each sort of definition, which reads and writes those of one database. Export lists their files, and NewPlan (plan.go) compares files
// with them. text.go says what a file leaves out, and how it is printed. See docs/adr/0103-definitions-as-files.md.
//
// The package starts no goroutine, and reads no file.
package deploy
