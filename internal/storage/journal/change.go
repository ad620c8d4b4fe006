package journal

import "encoding/binary"

// ChangeKind identifies what a transaction did to a page.
type ChangeKind uint8

// The kinds of changes.
const (
	Diff ChangeKind = iota // the ranges apply to the previous version of the page
	New                    // the ranges apply to zeros; any previous page with this number is discarded
	Free                   // the page or run was freed; the change has no ranges and no hash
)

// Change describes what one transaction did to one page or run of consecutive pages. The new
// contents are given as ranges, each of which holds the bytes to write at one offset (see
// AppendDiff).
type Change struct {
	Page   uint64
	Pages  int // number of pages in the run; 1 for a single page
	Kind   ChangeKind
	Hash   uint64 // hash of the page after the change, as computed by package storage; zero for Free
	Ranges []byte // input for Apply; points into the record
}

// changeHashBytes is the encoded size of Change.Hash.
const changeHashBytes = 8

// AppendFree appends a change that frees the run of pages starting at page.
func AppendFree(dst []byte, page uint64, pages int) []byte {
	return appendChange(dst, page, pages, Free)
}

// AppendPage appends a change that turns the contents of page from oldData into newData. hash is
// the hash of newData, and oldData is nil for a new page.
func AppendPage(dst []byte, page, hash uint64, oldData, newData []byte) []byte {
	kind := Diff
	if oldData == nil {
		kind = New
	}
	dst = appendChange(dst, page, len(newData)/PageBytes, kind)
	dst = binary.LittleEndian.AppendUint64(dst, hash)
	if oldData == nil {
		return AppendDiffFromZeros(dst, newData)
	}
	return AppendDiff(dst, oldData, newData)
}

// appendChange appends the two uvarints that start every change: the page number, and the number of
// pages with the kind packed into its two lowest bits.
func appendChange(dst []byte, page uint64, pages int, kind ChangeKind) []byte {
	dst = binary.AppendUvarint(dst, page)
	return binary.AppendUvarint(dst, uint64(pages)<<2|uint64(kind))
}

// DecodeChange decodes the first change in src and returns the remaining bytes. It returns a
// *DecodeError if the change is malformed.
func DecodeChange(src []byte) (c Change, rest []byte, err error) {
	page, n := binary.Uvarint(src)
	if n <= 0 {
		return Change{}, nil, &DecodeError{Reason: "a change has no page number"}
	}
	src = src[n:]
	pagesAndKind, n := binary.Uvarint(src)
	if n <= 0 {
		return Change{}, nil, &DecodeError{Reason: "a change has no kind"}
	}
	src = src[n:]
	pages := pagesAndKind >> 2
	if pages == 0 || pages > PayloadBytesMax/PageBytes {
		return Change{}, nil, &DecodeError{Reason: "a run has an invalid number of pages"}
	}
	c = Change{Page: page, Pages: int(pages), Kind: ChangeKind(pagesAndKind & 3)}
	if c.Kind == Free {
		return c, src, nil
	}
	if c.Kind > Free {
		return Change{}, nil, &DecodeError{Reason: "a change has an unknown kind"}
	}
	if len(src) < changeHashBytes {
		return Change{}, nil, &DecodeError{Reason: "a change has no hash"}
	}
	c.Hash = binary.LittleEndian.Uint64(src)
	src = src[changeHashBytes:]
	rest, err = skipRanges(src, c.Pages*PageBytes)
	if err != nil {
		return Change{}, nil, err
	}
	c.Ranges = src[:len(src)-len(rest)]
	return c, rest, nil
}

// PageChangeBytesMax returns an upper bound on the bytes that AppendPage appends for a page or run
// of pageBytes bytes. The overhead is constant, because the length and distance of a range always
// take fewer bytes than the unchanged gap that separates it from the previous range.
func PageChangeBytesMax(pageBytes int) int { return pageBytes + 64 }
