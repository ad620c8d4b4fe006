// Package release determines the version of Rookery that a program was built from, regardless of
// how it was built.
//
// Start at [Version]. Versions have the format of Go module versions, so a commit has the same
// version in every kind of build. That is v1.2.3 at a tag, and otherwise a pseudo-version such as
// v1.2.4-0.20260131120000-83ada59b1c2d. The suffix +dirty indicates uncommitted changes.
package release
