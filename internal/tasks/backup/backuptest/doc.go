// Package backuptest generates random databases with every kind of content, and compares databases.
//
// Start at Fill (change.go) and Digest (digest.go). A digest is not one hash, but a description of
// each item in a database (see Contents). Digest reads a database through the methods that serve
// clients, and shares no code with backups, exports or restore drills. Only tests import this
// package.
package backuptest
