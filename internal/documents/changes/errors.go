package changes

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// CommandError reports an invalid command.
type CommandError struct{ Command, Reason string }

func (*CommandError) Kind() fault.Kind { return fault.Invalid }

func (e *CommandError) Error() string { return fmt.Sprintf("command %.40q: %s", e.Command, e.Reason) }

// TooManyWatchesError reports that a subscription has reached its limit of watches.
type TooManyWatchesError struct{ Max int }

func (*TooManyWatchesError) Kind() fault.Kind { return fault.TooLarge }

func (e *TooManyWatchesError) Error() string {
	return fmt.Sprintf("a connection can have at most %d watches", e.Max)
}

// OverflowError reports that a subscription lost changes because it was not drained fast enough.
// The subscriber must reload the data that it watches. Bytes is the limit that the queue exceeded.
type OverflowError struct {
	Bytes    int
	IsShared bool // the memory of all watchers ran out first
}

func (*OverflowError) Kind() fault.Kind { return fault.TooLarge }

func (e *OverflowError) Error() string {
	if e.IsShared {
		return "the memory for watchers is full: some changes were dropped, so read the data again"
	}
	return fmt.Sprintf("more than %d MiB of changes are pending: some were dropped, so read the data again", e.Bytes>>20)
}
