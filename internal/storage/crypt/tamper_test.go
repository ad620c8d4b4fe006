package crypt_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// Both src and dst have three extra bytes after the run. OpenPage must ignore the extra bytes of
// src, and leave the 0xEE at the end of dst unchanged.
func TestOpenPage_RoundTrips(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		for _, pages := range []int{1, 2, 5, 200} { // 200 pages exceed the pooled scratch buffer
			plain, sealed := plainRun(7, pages), sealedRun(k, 7, pages)
			if bytes.Contains(sealed, plain[64:96]) {
				t.Errorf("%d pages: the sealed run contains plaintext", pages)
			}
			dst := bytes.Repeat([]byte{0xEE}, len(sealed)+3)
			if err := k.OpenPage(dst, append(slices.Clone(sealed), 1, 2, 3), 7); err != nil {
				t.Fatalf("%d pages: %v", pages, err)
			}
			if !bytes.Equal(dst, append(slices.Clone(plain), 0xEE, 0xEE, 0xEE)) {
				t.Errorf("%d pages: opened bytes differ", pages)
			}
			if err := k.OpenPage(sealed, sealed, 7); err != nil || !bytes.Equal(sealed, plain) {
				t.Errorf("%d pages do not round-trip in place (error: %v)", pages, err)
			}
		}
	})
}

func TestOpenPage_DetectsEveryFlippedBit(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		for _, pages := range []int{1, 3} {
			run, dst := sealedRun(k, 7, pages), make([]byte, pages*page.SizeBytes)
			step := 1
			if pages > 1 || testing.Short() {
				step = 13 // coprime to 8, so all bit positions are covered
			}
			for bit := 0; bit < len(run)*8; bit += step {
				run[bit/8] ^= 1 << (bit % 8)
				var tamperErr *crypt.TamperError
				if err := k.OpenPage(dst, run, 7); !errors.As(err, &tamperErr) {
					t.Fatalf("%d pages: flipped bit %d: got %v, want *TamperError", pages, bit, err)
				}
				run[bit/8] ^= 1 << (bit % 8)
			}
			if err := k.OpenPage(dst, run, 7); err != nil {
				t.Fatalf("%d pages, unmodified: got %v, want nil", pages, err)
			}
		}
	})
}

func TestOpenPage_ReportsReason(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		wantTamperError := func(run []byte, no page.No, want crypt.TamperError, wantText string) {
			t.Helper()
			dst := bytes.Repeat([]byte{0xEE}, max(len(run), page.SizeBytes))
			err := k.OpenPage(dst, run, no)
			var got *crypt.TamperError
			if !errors.As(err, &got) || fault.Of(err) != fault.Corrupt {
				t.Fatalf("got %v, want *TamperError", err)
			}
			want.Part, want.Number = crypt.PagePart, uint64(no)
			if diff := cmp.Diff([]any{want, wantText}, []any{*got, err.Error()}); diff != "" {
				t.Error(diff)
			}
		}
		// A page at the wrong location, first unchanged and then with its number adjusted.
		wantTamperError(sealedRun(k, 7, 1), 8, crypt.TamperError{Found: 7, Reason: crypt.WrongNumber}, "encrypted page 8: found page 7 in its place")
		moved := sealedRun(k, 7, 1)
		moved[0] = 8
		wantTamperError(moved, 8, crypt.TamperError{Reason: crypt.BadTag}, "encrypted page 8: the authentication tag does not match")
		// A page whose header claims a later transaction.
		newer := sealedRun(k, 7, 1)
		page.SetTx(newer, page.Tx(newer)+1)
		wantTamperError(newer, 7, crypt.TamperError{Reason: crypt.BadTag}, "encrypted page 7: the authentication tag does not match")
		// A run that is truncated in the file, or by its own header.
		wantTamperError(sealedRun(k, 7, 3)[:2*page.SizeBytes], 7, crypt.TamperError{Reason: crypt.BadSize}, "encrypted page 7: bad size")
		truncated := sealedRun(k, 7, 3)
		page.SetOverflowBytes(truncated, 2*page.SizeBytes-page.HeaderBytes)
		wantTamperError(truncated, 7, crypt.TamperError{Reason: crypt.BadTag}, "encrypted page 7: the authentication tag does not match")
		huge := sealedRun(k, 7, 2)
		page.SetOverflowBytes(huge, page.OverflowBytesMax+1)
		wantTamperError(huge, 7, crypt.TamperError{Reason: crypt.BadSize}, "encrypted page 7: bad size")
		wantTamperError(nil, 7, crypt.TamperError{Reason: crypt.BadSize}, "encrypted page 7: bad size")
		// A page that was never encrypted: first all zeros, then with the checksum that page.Seal
		// gives a page of an unencrypted environment.
		wantTamperError(make([]byte, page.SizeBytes), 0, crypt.TamperError{Reason: crypt.BadTag}, "encrypted page 0: the authentication tag does not match")
		plain := plainRun(7, 1)
		page.Seal(plain)
		wantTamperError(plain, 7, crypt.TamperError{Reason: crypt.BadTag}, "encrypted page 7: the authentication tag does not match")
		// A page sealed in another environment of the same database, or with the other algorithm
		// (the algorithms are numbered 1 and 2).
		wantTamperError(sealedRun(crypt.NewKeys(k.Algorithm(), sequentialBytes(32, 0), sequentialBytes(16, 101)), 7, 1), 7,
			crypt.TamperError{Reason: crypt.BadTag}, "encrypted page 7: the authentication tag does not match")
		wantTamperError(sealedRun(newKeys(3-k.Algorithm()), 7, 1), 7, crypt.TamperError{Reason: crypt.BadTag}, "encrypted page 7: the authentication tag does not match")
	})
}

// A caller that ignores the error must still get no plaintext.
func TestOpenPage_ReturnsNoPlaintextOfTamperedPage(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		run, dst := sealedRun(k, 7, 1), make([]byte, page.SizeBytes)
		run[page.SizeBytes-1] ^= 1
		if err := k.OpenPage(dst, run, 7); err == nil {
			t.Fatal("OpenPage succeeded on a tampered page")
		}
		if !bytes.Equal(dst, make([]byte, page.SizeBytes)) {
			t.Error("dst is not all zeros after authentication failed")
		}
	})
}

func TestOpenRecord_DetectsEveryFlippedBit(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		plain := sequentialBytes(333, 1)
		sealed, associated, tag, nonce := slices.Clone(plain), sequentialBytes(256, 7), [16]byte{}, testNonce(1)
		k.SealRecord(sealed, &tag, nonce, 55, associated)
		open := func(tx uint64) error {
			payload := slices.Clone(sealed)
			err := k.OpenRecord(payload, tag, nonce, tx, associated)
			if want := plain; err == nil && !bytes.Equal(payload, want) || err != nil && !bytes.Equal(payload, make([]byte, len(plain))) {
				t.Fatalf("OpenRecord = %v with payload %x, want the plaintext on success and zeros on error", err, payload)
			}
			return err
		}
		for name, part := range map[string][]byte{"payload": sealed, "tag": tag[:], "nonce": nonce[:], "header": associated} {
			for bit := range len(part) * 8 {
				part[bit/8] ^= 1 << (bit % 8)
				var tamperErr *crypt.TamperError
				if err := open(55); !errors.As(err, &tamperErr) {
					t.Fatalf("flipped bit %d of the %s: got %v, want *TamperError", bit, name, err)
				}
				part[bit/8] ^= 1 << (bit % 8)
			}
		}
		if err := open(55); err != nil {
			t.Errorf("unmodified record: got %v, want nil", err)
		}
		if err := open(56); err == nil || err.Error() != "encrypted record of transaction 56: the authentication tag does not match" {
			t.Errorf("OpenRecord with another transaction ID = %v, want a tag mismatch", err)
		}
	})
}

func TestSealPage_EqualPagesGetDifferentCiphertexts(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		seen := map[string]string{}
		add := func(name string, k *crypt.Keys, no page.No, nonce [12]byte) {
			run := make([]byte, page.SizeBytes)
			page.Init(run, no, page.Leaf)
			k.SealPage(run, nonce)
			if other, duplicate := seen[string(run[64:])]; duplicate {
				t.Errorf("%s has the same bytes as %s", name, other)
			}
			seen[string(run[64:])] = name
		}
		add("a page", k, 7, testNonce(1))
		add("its next version", k, 7, testNonce(2))
		add("another page", k, 8, testNonce(1))
		add("the page in another environment", crypt.NewKeys(k.Algorithm(), sequentialBytes(32, 0), sequentialBytes(16, 1)), 7, testNonce(1))
		add("the page in another database", crypt.NewKeys(k.Algorithm(), sequentialBytes(32, 1), sequentialBytes(16, 100)), 7, testNonce(1))
	})
}

// Sealed pages of zeros must look random. The chi-square statistic over 256 byte values has a mean
// of 255 and a standard deviation of 22.6, and the bounds are five deviations away. The keys are
// fixed, so the test is deterministic.
func TestSealPage_OutputIsUniform(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		var count [256]float64
		const pages = 256
		for no := range page.No(pages) {
			run := make([]byte, page.SizeBytes)
			page.Init(run, no, page.Leaf)
			k.SealPage(run, testNonce(1))
			for _, b := range run[page.HeaderBytes:] {
				count[b]++
			}
		}
		const want = float64(pages) * page.PayloadBytes / 256
		var chi float64
		for _, n := range count {
			chi += (n - want) * (n - want) / want
		}
		if chi < 142 || chi > 368 {
			t.Errorf("chi-square is %.1f, want 142 to 368", chi)
		}
	})
}
