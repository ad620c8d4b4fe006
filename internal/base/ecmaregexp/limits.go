package ecmaregexp

import "time"

const (
	// depthMax limits the nesting of groups, and thus recursion. Package regexp has the same limit.
	depthMax = 1000

	// Package regexp does not count its work, so its time is converted to steps. The work is at most the
	// product of the sizes of text and program. Up to untimedWorkMax, it is not worth reading the clock.
	// uninterruptedWorkMax takes about a tenth of a second at worst.
	stepDuration         = 50 * time.Nanosecond
	untimedWorkMax       = 4 << 10
	uninterruptedWorkMax = 8 << 20

	// Estimates of memory: for parsing one byte, for parsing a Unicode property, and for one instruction
	// of package regexp in a program and in a match.
	syntaxBytes      = 256
	propertyBytes    = 32 << 10
	instructionBytes = 160
	threadBytes      = 128
	// capturesMax limits the groups that package regexp sees, because each thread has room for all.
	capturesMax = 8
	// onePassSizeMax is the size up to which package regexp may copy a class into each instruction.
	onePassSizeMax = 1000
	// foldedRangeSteps is the most that RE2 spends on a range of characters whose case it ignores.
	foldedRangeSteps = 200_000
)
