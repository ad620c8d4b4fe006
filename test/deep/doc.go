// Command deep runs the tests that take too long for every change. They are grouped into parts:
// "make deep PARTS='crash fuzz'".
//
// Start at parts (parts.go), the table of parts. With -within, as in CI, the command runs as many
// parts as fit into the time: first the parts whose sources changed in the last day of commits,
// then the unchanged parts. The order of the unchanged parts is rotated by the commit hash, so that
// successive commits cover all of them.
package main
