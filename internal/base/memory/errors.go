package memory

import (
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// A LimitError reports that work needs more memory than one account may hold. A retry cannot help.
type LimitError struct {
	Holder      Holder
	NeededBytes int64
	LimitBytes  int64
	NodeBytes   int64
}

func (e *LimitError) Kind() fault.Kind { return fault.TooLarge }

func (e *LimitError) Error() string {
	return fmt.Sprintf("the %s needs at least %d MiB of memory, and the limit is %d MiB on a node with %d MiB: "+
		"do less at a time, or give the node more memory (Memory.LimitInMb)",
		e.Holder.Kind, (e.NeededBytes-1)>>20+1, e.LimitBytes>>20, e.NodeBytes>>20)
}

// A BusyError reports that other accounts hold the memory that work needs. A retry may succeed.
type BusyError struct {
	Holder      Holder
	NeededBytes int64
	PoolBytes   int64
	NodeBytes   int64
}

func (e *BusyError) Kind() fault.Kind { return fault.Unavailable }

func (e *BusyError) Error() string {
	return fmt.Sprintf("the %s needs %d MiB of memory, but other work holds too much of the shared limit of %d MiB "+
		"on a node with %d MiB (Memory.LimitInMb): try again later",
		e.Holder.Kind, (e.NeededBytes-1)>>20+1, e.PoolBytes>>20, e.NodeBytes>>20)
}

// IsBusy reports whether err is or wraps a *BusyError.
func IsBusy(err error) bool {
	_, ok := errors.AsType[*BusyError](err)
	return ok
}

// IsRefusal reports whether err is or wraps a *BusyError or a *LimitError.
func IsRefusal(err error) bool {
	_, isLimit := errors.AsType[*LimitError](err)
	return isLimit || IsBusy(err)
}
