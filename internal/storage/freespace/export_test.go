package freespace

// FitWithCost is like Fit, but also returns the number of 64-cell words of the bitmap that the
// search read.
func FitWithCost(cells Cells, total, n, near int) (cell, wordsRead int, ok bool) {
	best, wordsRead, ok := fit(cells, total, n, near)
	return best.Start, wordsRead, ok
}
