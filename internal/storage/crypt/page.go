package crypt

import (
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// SealPage encrypts run in place, and stores the tag and nonce in its header. The rest of the
// header is authenticated but not encrypted. nonce comes from Nonces.Next; a page must never be
// sealed twice with the same nonce.
//
// run must be a whole page or a whole overflow run, that is, page.RunLen(run) pages.
func (k *Keys) SealPage(run []byte, nonce [NonceBytes]byte) {
	invariant.Assert(len(run) >= page.SizeBytes && len(run) == page.RunLen(run)*page.SizeBytes,
		"cannot seal %d bytes, which are not a complete page or overflow run", len(run))
	copy(page.Nonce(run), nonce[:])
	k.seal(&k.pages, uint64(page.Number(run)), page.Payload(run), page.MAC(run), page.Nonce(run), run[:associatedBytes])
}

// OpenPage decrypts page no, or the overflow run that starts there, from src into dst. In dst, the
// MAC and nonce fields are zero, as in a page that was never sealed. dst may be src, but must not
// overlap it otherwise. It must be at least as long as the page or run; further bytes of either
// slice are not touched.
//
// OpenPage returns a *TamperError if src is not page no as sealed with these keys. The payload of
// dst is then zeroed or unchanged, and must not be used.
func (k *Keys) OpenPage(dst, src []byte, no page.No) error {
	pages, err := checkPage(src, no)
	if err != nil {
		return err
	}
	src, dst = src[:pages*page.SizeBytes], dst[:pages*page.SizeBytes]
	m := sealedMessage{ciphertext: page.Payload(src), tag: page.MAC(src), nonce: page.Nonce(src)}
	if !k.open(&k.pages, uint64(no), page.Payload(dst), m, src[:associatedBytes]) {
		return &TamperError{Part: PagePart, Number: uint64(no), Reason: BadTag}
	}
	copy(dst[:associatedBytes], src)
	clear(dst[associatedBytes:page.HeaderBytes])
	return nil
}

// checkPage validates src's header and returns the length in pages that it declares. The header is
// not authenticated yet at this point.
func checkPage(src []byte, no page.No) (pages int, err error) {
	tamperError := func(r Reason, found page.No) (int, error) {
		return 0, &TamperError{Part: PagePart, Number: uint64(no), Found: uint64(found), Reason: r}
	}
	if len(src) < page.SizeBytes {
		return tamperError(BadSize, 0)
	}
	if found := page.Number(src); found != no {
		return tamperError(WrongNumber, found)
	}
	if page.OverflowBytes(src) > page.OverflowBytesMax || len(src) < page.RunLen(src)*page.SizeBytes {
		return tamperError(BadSize, 0)
	}
	return page.RunLen(src), nil
}
