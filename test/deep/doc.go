// Command deep runs the tests that are too slow to run on every change. They are grouped into
// parts: "make deep PARTS='crash fuzz'".
//
// Start at parts (parts.go), the table of parts. The flag -within, which CI uses, sets a time
// limit, and the command then runs as many parts as fit into it. It first runs the parts whose
// sources have uncommitted changes or changed in the 24 hours before the last commit, and then the
// unchanged parts. Both lists are rotated by the commit hash, so that successive commits cover all
// parts. Some parts have a brief variant, which runs if the whole part does not fit.
package main
