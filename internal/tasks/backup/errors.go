package backup

import (
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// TargetError reports a failure in one target. Runner.Backup joins one for each target that failed.
type TargetError struct {
	Location string
	Err      error
}

func (e *TargetError) Error() string {
	if text := e.Err.Error(); strings.Contains(text, e.Location) {
		return text
	}
	return fmt.Sprintf("%s: %v", e.Location, e.Err)
}

func (e *TargetError) Unwrap() error { return e.Err }

// InvalidError reports a Config that does not allow the requested operation.
type InvalidError struct{ Reason string }

func (*InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string { return e.Reason }

var (
	// errLagging drops a target from the first pass of a backup, because it is slower than the
	// others. The target then gets a second pass; see backupRun.backUp.
	errLagging = errors.New("the target is slower than the others")
	// errAllTargetsFailed stops a snapshot that has no target left. Each target's own error remains
	// in its targetUpload.
	errAllTargetsFailed = errors.New("all targets have failed")
)

// isBadUpload reports whether err means that the target holds different bytes under the uploaded
// file's name. Files are never overwritten, so that name cannot be used again.
func isBadUpload(err error) bool {
	if damage, ok := errors.AsType[*archive.DamagedError](err); ok {
		return damage.Damage != archive.Missing
	}
	return isErrorType[*objstore.ExistsError](err)
}

// isErrorType reports whether err is or wraps an error of type E.
func isErrorType[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
