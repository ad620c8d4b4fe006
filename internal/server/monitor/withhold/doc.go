// Package withhold keeps the content of encrypted databases out of diagnostics.
//
// The error of an index, a task or a query can quote a document or a script. Logs, metrics, alerts,
// events and debug packages are not encrypted, so they get a placeholder instead. Scripts and
// destinations write arbitrary text, which is why the whole message is replaced. The routes of the
// database still return it.
package withhold
