package storage

import (
	"errors"
	"fmt"
	"io"

	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/freespace"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// DumpPage writes a page's header to w as text, along with the result of verifying the page. Like
// Dump, it shows the newest committed state, so the page may be unflushed and have no checksum yet.
//
// It returns an error if writing to w fails, the page does not exist, or the data file cannot be
// read, and a *ClosedError after Close.
func (e *Env) DumpPage(w io.Writer, no PageNo) error {
	return e.View(func(tx *ReadTx) error {
		if no >= tx.nextPage() {
			return fmt.Errorf("page %d is beyond the end: the last page is %d", no, tx.nextPage()-1)
		}
		if no < freespace.FirstPage {
			_, err := fmt.Fprintf(w, "page %d: reserved\n", no)
			return err
		}
		free, err := freespace.View{Pages: tx, Next: tx.nextPage()}.IsFree(no)
		if err == nil && free { // if the bitmap is corrupt, dump the page anyway
			_, err = fmt.Fprintf(w, "page %d: free\n", no)
			return err
		}
		header, err := tx.readPageHeader(no)
		if err != nil {
			return err
		}
		_, err = io.WriteString(w, header.format(no))
		return err
	})
}

// pageHeader describes the header of a page, or of the overflow run that contains the page.
type pageHeader struct {
	first     PageNo // the page that holds the header
	bytes     [page.HeaderBytes]byte
	unflushed bool // this version is not in the data file yet
	encrypted bool
	verifyErr error // why verification failed; nil if it passed
}

func (tx *ReadTx) readPageHeader(no PageNo) (h pageHeader, err error) {
	if b := tx.unflushedVersion(no); b != nil {
		h = pageHeader{first: b.no, unflushed: true}
		copy(h.bytes[:], b.data)
		return h, nil
	}
	h = pageHeader{first: no, encrypted: tx.env.keyCache != nil}
	if err := tx.snap.file.read(h.bytes[:], no); err != nil {
		return h, err
	}
	if page.Number(h.bytes[:]) != no {
		if h.first, err = tx.findRunStart(no); err != nil {
			return h, err
		}
		if err := tx.snap.file.read(h.bytes[:], h.first); err != nil {
			return h, err
		}
	}
	mark := tx.frames.mark()
	defer tx.frames.release(mark)
	_, h.verifyErr = tx.snap.file.page(h.first, tx.snap.tx, &tx.frames)
	return h, nil
}

// unflushedVersion returns the unflushed page version or overflow run that contains page no. It
// returns nil if the data file has the current version.
func (tx *ReadTx) unflushedVersion(no PageNo) *buffer {
	for first := no; first >= freespace.FirstPage && no-first < page.RunPagesMax; first-- {
		if b := tx.snap.table.get(first); b != nil {
			if first+PageNo(b.pages()) > no {
				return b
			}
			return nil
		}
	}
	return nil
}

// findRunStart returns the first page of the overflow run in the data file that contains page no,
// or no itself if there is none. Only the first page of a run has a header with its own number.
func (tx *ReadTx) findRunStart(no PageNo) (PageNo, error) {
	var header [page.HeaderBytes]byte
	for first := no - 1; first >= freespace.FirstPage && no-first < page.RunPagesMax; first-- {
		if err := tx.snap.file.read(header[:], first); err != nil {
			return 0, err
		}
		if page.Number(header[:]) == first {
			if first+PageNo(page.RunLen(header[:])) > no {
				return first, nil
			}
			return no, nil
		}
	}
	return no, nil
}

// format formats the header, with the field names and order of docs/internals/format/page.md.
func (h *pageHeader) format(no PageNo) string {
	p := h.bytes[:]
	if h.first != no {
		return fmt.Sprintf("page %d: in the overflow run that starts at page %d\n", no, h.first)
	}
	if h.bytes == [page.HeaderBytes]byte{} {
		return fmt.Sprintf("page %d: not written yet, its header is all zeros\n", no)
	}
	text := fmt.Sprintf("page %d: %v\n", no, page.KindOf(p))
	addLine := func(field, value string) { text += fmt.Sprintf("  %-12s %s\n", field, value) }
	addLine("number", fmt.Sprint(page.Number(p)))
	addLine("kind", fmt.Sprint(uint8(page.KindOf(p))))
	addLine("flags", fmt.Sprint(page.Flags(p)))
	addLine("lower", fmt.Sprint(page.Lower(p)))
	addLine("upper", fmt.Sprint(page.Upper(p)))
	addLine("dead", fmt.Sprint(page.DeadBytes(p)))
	addLine("overflow", fmt.Sprint(page.OverflowBytes(p)))
	addLine("transaction", fmt.Sprint(page.Tx(p)))
	addLine("owner", fmt.Sprint(page.Owner(p)))
	switch {
	case h.unflushed:
		addLine("checksum", "none yet: this version is only in the journals")
	case h.encrypted:
		addLine("MAC", fmt.Sprintf("%x, %s", page.MAC(p), h.status()))
		addLine("nonce", fmt.Sprintf("%x", page.Nonce(p)))
	default:
		addLine("checksum", fmt.Sprintf("%016x, %s", page.StoredChecksum(p), h.status()))
	}
	return text
}

// status describes the result of verifying the page.
func (h *pageHeader) status() string {
	var checksumErr *page.ChecksumError
	var tamperErr *crypt.TamperError
	switch {
	case h.verifyErr == nil:
		return "valid"
	case errors.As(h.verifyErr, &checksumErr) && checksumErr.Reason == page.BadChecksum:
		return fmt.Sprintf("does not match the computed checksum %016x", checksumErr.Got)
	case errors.As(h.verifyErr, &tamperErr) && tamperErr.Reason == crypt.BadTag:
		return "does not match the page"
	}
	return fmt.Sprintf("invalid: %v", h.verifyErr)
}
