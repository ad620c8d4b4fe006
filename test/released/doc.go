// Package released tests backward compatibility. The data of earlier releases must open intact and
// be usable, and programs, commands and settings that worked with those releases must still work.
// The package shares no code with the product.
//
// Each release has a directory in testdata, which is never changed, and which all later versions
// are compared with:
//
//	data.tar.gz     two data directories: one stopped cleanly, one killed while it was writing
//	answers.ndjson  requests for that data, with the responses; "@sha256" replaces long values
//	calls.ndjson    curl calls and commands, with their status and the shape of their responses
//	commands.txt    all commands and flags
//	settings.txt    all settings, each with a value
//	formats.txt     the versions of all on-disk formats
//	metrics.txt     the names, types and labels of all metrics, if the release had any
//	api/            Go source that uses everything that the public packages export
//
// The shape of a response is its JSON with a type name in place of each value (see responseShape).
//
// Two programs were written against a release: program/testdata in Go, and testdata/program.mjs.
// The inputs for recording the next release are data.txt, queries.txt, calls.txt and settings.txt.
// To record a release, run
//
//	go run ./test/released/record -release NAME
//
// where NAME is the name of the release or its commit, and add NAME to fullRecordings. When you
// raise the version of a format (formats.go) between releases, run the command without -release.
// That recording has at most 500 KB: formats.txt, less data (profile.go), and compressed answers.
//
// testdata/backups contains small backups of each kind, with the expected contents of their
// restores. When you change the backup format, add backups in the new format:
//
//	go run ./test/released/record -backups NAME
//
// A difference is a compatibility break: fix the code, not the recording. Human-readable messages,
// times and sizes may change. A response may gain properties, but a document may not.
//
// Tests with "Data" in their names take seconds; the others start many servers. ROOKERY_BIN names
// the binary to test; without it, the tests build one. The master key next to the encrypted
// databases in the archives protects only test data.
package released
