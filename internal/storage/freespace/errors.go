package freespace

import (
	"fmt"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// RunSizeError reports a request for a run of fewer than 1 or more than RunPagesMax pages.
type RunSizeError struct{ Pages int }

func (e *RunSizeError) Kind() fault.Kind { return fault.TooLarge }

func (e *RunSizeError) Error() string {
	return fmt.Sprintf("run of %d pages: must have 1 to %d", e.Pages, RunPagesMax)
}

// NotAllocatedError reports an attempt to free pages that are not allocated: they were freed
// already, were never in use, or cannot have been allocated as one run, for example because they
// include a bitmap page. It means that one of the caller's pages holds an invalid reference, so the
// file is corrupt.
type NotAllocatedError struct {
	No    page.No
	Pages int
}

func (e *NotAllocatedError) Kind() fault.Kind { return fault.Corrupt }

func (e *NotAllocatedError) Error() string {
	return fmt.Sprintf("pages %d to %d were freed, but are not all in use", e.No, uint64(e.No)+uint64(max(e.Pages, 1))-1)
}

// BitmapError reports that the page at a bitmap page's position is not a valid bitmap page.
type BitmapError struct{ No page.No }

func (e *BitmapError) Kind() fault.Kind { return fault.Corrupt }

func (e *BitmapError) Error() string { return fmt.Sprintf("page %d is not a valid bitmap page", e.No) }
