package freespace

import "github.com/rookerydb/rookery/internal/storage/page"

// RunPagesMax is the length of the longest run that can be allocated: a whole span except its
// bitmap page.
const RunPagesMax = page.RunPagesMax
