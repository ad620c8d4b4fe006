package section

import "github.com/rookerydb/rookery/internal/storage/page"

// Usage breaks down the space in the pages of a set of sections. The fields add up to the size of
// State.Pages and State.OverflowPages.
type Usage struct {
	RowBytes    uint64 // row contents
	DeadBytes   uint64 // removed rows, until their page is compacted
	FreeBytes   uint64 // free space in created data pages
	UnmadeBytes uint64 // data pages that have not been created yet
	OtherBytes  uint64 // headers, slots, stubs, and the unused ends of overflow runs
}

// Measure computes the Usage of v. It reads every data page, but no overflow runs. It returns a
// *CorruptError, or the error from a page that cannot be read.
func Measure(v View) (Usage, error) {
	state := v.state
	u := Usage{RowBytes: state.Bytes}
	err := v.forEachSection(func(h headerPage) (err error) {
		u.UnmadeBytes += uint64(h.pageCount()-1-h.createdCount()) * page.SizeBytes
		for i := 0; i < h.createdCount() && err == nil; i++ {
			page.WithScope(v.reader, func() { err = v.measurePage(h.dataPageNo(i), &u) })
		}
		return err
	})
	total := (state.Pages + state.OverflowPages) * page.SizeBytes
	accounted := u.RowBytes + u.DeadBytes + u.FreeBytes + u.UnmadeBytes
	if err == nil && accounted > total {
		err = newCorruptError(state.First, "rows take more bytes than there are pages")
	}
	u.OtherBytes = total - accounted
	return u, err
}

func (v View) measurePage(no page.No, u *Usage) error {
	d, err := readDataPage(v.reader, no)
	if err != nil {
		return err
	}
	u.DeadBytes += uint64(page.DeadBytes(d))
	u.FreeBytes += uint64(page.Upper(d) - page.Lower(d))
	return nil
}
