package freespace

// FitWithCost is like Fit, but also returns the number of words read.
func FitLooks(cells Cells, total, n, near int) (cell, looks int, ok bool) {
	best, looks, ok := fit(cells, total, n, near)
	return best.Start, looks, ok
}
