// Package report defines the [Report] that a build machine sends to the status board, and extracts
// reports from the output of commands ([Parser]) and from tables ([ParseHistory]).
//
// Parsing happens on the build machine, so the size of a log does not matter to the board.
package report
