// Package release knows which version of Rookery a program was built from, however it was built.
//
// Start at Version. A version is written as Go writes that of a module, so a commit has the same one in every kind of build: v1.2.3 at a tag,
// else a pseudo-version such as v1.2.4-0.20260131120000-83ada59b1c2d, and +dirty after it with uncommitted changes.
package release
