// Package released holds the product to what earlier releases promised: their data opens, whole, and can be worked with, and
// programs, commands and settings that worked with them work still. It shares no code with the product.
//
// Each release has a folder in testdata, which stays as it is and goes on to be compared:
//
//	data.tar.gz     a data directory whose server was stopped, and one whose server was killed while it wrote
//	answers.ndjson  what the release answered about them; "@sha256" stands for what is long
//	calls.ndjson    curl calls and commands, with their status and the members of their answers
//	commands.txt    all commands and flags
//	settings.txt    all settings, each with a value
//	formats.txt     the versions of all formats on disk
//	api/            Go text that uses all that the public packages export
//
// Beside them lie two programs written against a release (program, program.mjs), and what the next one is recorded with:
// data.txt, queries.txt, calls.txt and settings.txt. The command that records it is
//
//	go run ./test/released/record NAME
//
// NAME being that of the release or its commit. Whoever raises the version of a format does so as well (formats.go).
//
// testdata/backups has small backups of each kind, with what their restores have to answer. Whoever changes the format of backups adds those of the new one:
//
//	go run ./test/released/record -backups NAME
//
// A difference is a broken promise: the code is to be repaired, not the record. What may change are texts for people, times and
// sizes, and an answer may have new members; a document may not.
//
// Tests with "Data" in their names take seconds; the others talk to many servers. ROOKERY_BIN names the binary to test; without
// it, one is built. The master key that lies beside encrypted databases in the archives protects nothing but made-up data.
package released
