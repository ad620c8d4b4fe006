package backup

import (
	"errors"
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/tasks/backup/archive"
	"github.com/rookerydb/rookery/internal/tasks/backup/target"
)

// TargetError reports work that failed in one target. Runner.Backup joins one for each.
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

// InvalidError reports a Config that cannot do what is asked of it.
type InvalidError struct{ Reason string }

// Kind is Invalid.
func (*InvalidError) Kind() fault.Kind { return fault.Invalid }

func (e *InvalidError) Error() string { return e.Reason }

var (
	errLagging  = errors.New("the target is slower than the others")
	errNoneLeft = errors.New("all targets have failed")
)

// isSpoiled says whether an upload left other bytes under its name. Nothing is overwritten, so that name is lost.
func isSpoiled(err error) bool {
	if damage, ok := errors.AsType[*archive.DamagedError](err); ok {
		return damage.Damage != archive.Missing
	}
	return is[*target.ExistsError](err)
}

func is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
