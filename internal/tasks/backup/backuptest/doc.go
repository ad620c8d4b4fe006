// Package backuptest makes random databases with every kind of content, and tells how two databases differ.
//
// Start at Fill (change.go) and Digest (digest.go). The digest reads a database through the methods that serve clients, and shares no code with backups, exports or restore drills.
// Only tests import the package.
package backuptest
