package cli

import (
	"errors"
	"fmt"
)

// ProblemsError reports that a verification found problems.
type ProblemsError struct{ Count int }

func (e *ProblemsError) Error() string { return fmt.Sprintf("%d problems found", e.Count) }

// ExitFailure and ExitUsage are the exit codes by which scripts distinguish failed work from a
// mistake in the command line.
const (
	ExitFailure = 1
	ExitUsage   = 2
)

// ExitCode returns the exit code for a non-nil error. An error can choose its own code with an
// ExitCode method.
func ExitCode(err error) int {
	var coder interface {
		error
		ExitCode() int
	}
	switch {
	case errors.As(err, &coder):
		return coder.ExitCode()
	case IsUsageError(err):
		return ExitUsage
	}
	return ExitFailure
}
