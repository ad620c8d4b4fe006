package crypt_test

import (
	"bytes"
	"sync"
	"testing"

	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/storage/page"
)

func TestAlgorithm_RecognizesKnownCiphers(t *testing.T) {
	for _, a := range algorithms {
		if !a.Known() {
			t.Errorf("%v is not known", a)
		}
	}
	if got := crypt.Algorithm(9); got.Known() || got.String() != "algorithm 9" {
		t.Errorf("Algorithm(9): String() = %v, Known() = %v, want an unknown algorithm 9", got, got.Known())
	}
	if !crypt.PreferredAlgorithm().Known() {
		t.Errorf("Preferred() = %v, want a known algorithm", crypt.PreferredAlgorithm())
	}
}

// Goroutines share the keys and a pool of scratch buffers, but must never see each other's pages.
func TestKeys_AreSafeForConcurrentUse(t *testing.T) {
	forEachAlgorithm(t, func(t *testing.T, k *crypt.Keys) {
		t.Helper()
		var workers sync.WaitGroup
		for no := range page.No(8) {
			workers.Go(func() {
				for round := range 50 {
					pages := 1 + round%3
					run := sealedRun(k, no, pages)
					if err := k.OpenPage(run, run, no); err != nil || !bytes.Equal(run, plainRun(no, pages)) {
						t.Errorf("page %d does not round-trip (error: %v)", no, err)
					}
				}
			})
		}
		workers.Wait()
	})
}

func TestKeys_PanicOnMisuse(t *testing.T) {
	wantPanic := func(name string, misuse func()) {
		t.Helper()
		defer func() {
			if recover() == nil {
				t.Errorf("%s: got no panic", name)
			}
		}()
		misuse()
	}
	wantPanic("a short key", func() { crypt.NewKeys(crypt.AESGCM, make([]byte, 31), make([]byte, 16)) })
	wantPanic("no algorithm", func() { crypt.NewKeys(0, make([]byte, 32), make([]byte, 16)) })
	wantPanic("half a run", func() { newKeys(crypt.AESGCM).SealPage(plainRun(7, 2)[:page.SizeBytes], testNonce(1)) })
	wantPanic("two pages, of which the header declares one", func() { newKeys(crypt.AESGCM).SealPage(make([]byte, 2*page.SizeBytes), testNonce(1)) })
}

// FuzzOpenPage checks that OpenPage never panics, and that a sealed page opens until any one bit is
// flipped.
func FuzzOpenPage(f *testing.F) {
	f.Add([]byte{}, uint64(0), uint32(0))
	f.Add(plainRun(7, 1), uint64(7), uint32(288))
	f.Add(plainRun(7, 2), uint64(7), uint32(70_000))
	f.Fuzz(func(t *testing.T, run []byte, no uint64, bit uint32) {
		for _, a := range algorithms {
			k, dst := newKeys(a), make([]byte, len(run)+page.SizeBytes)
			if k.OpenPage(dst, run, page.No(no)) == nil {
				t.Fatal("opened data that was never sealed")
			}
			if len(run) < page.SizeBytes {
				return
			}
			plain := append([]byte(nil), run[:len(run)/page.SizeBytes*page.SizeBytes]...)
			page.Init(plain, page.No(no), page.Leaf)
			if len(plain) > page.SizeBytes {
				page.Init(plain, page.No(no), page.Overflow)
				page.SetOverflowBytes(plain, len(plain)-page.HeaderBytes)
			}
			clear(page.MAC(plain))
			clear(page.Nonce(plain))
			sealed := append([]byte(nil), plain...)
			k.SealPage(sealed, testNonce(byte(bit)))
			if err := k.OpenPage(dst, sealed, page.No(no)); err != nil || !bytes.Equal(dst[:len(plain)], plain) {
				t.Fatalf("unmodified data does not round-trip (error: %v)", err)
			}
			flipped := int(bit) % (len(sealed) * 8)
			sealed[flipped/8] ^= 1 << (flipped % 8)
			if k.OpenPage(dst, sealed, page.No(no)) == nil {
				t.Fatalf("flipped bit %d was not detected", flipped)
			}
		}
	})
}

// FuzzOpenRecord is like FuzzOpenPage for records of any length.
func FuzzOpenRecord(f *testing.F) {
	f.Add([]byte{}, []byte{}, uint64(0), uint32(0))
	f.Add([]byte("payload"), []byte("header"), uint64(7), uint32(3))
	f.Fuzz(func(t *testing.T, plain, associated []byte, tx uint64, bit uint32) {
		for _, a := range algorithms {
			k, tag := newKeys(a), [16]byte{}
			if k.OpenRecord(append([]byte(nil), plain...), tag, testNonce(1), tx, associated) == nil {
				t.Fatal("opened data that was never sealed")
			}
			sealed := append([]byte(nil), plain...)
			k.SealRecord(sealed, &tag, testNonce(1), tx, associated)
			opened := append([]byte(nil), sealed...)
			if err := k.OpenRecord(opened, tag, testNonce(1), tx, associated); err != nil || !bytes.Equal(opened, plain) {
				t.Fatalf("unmodified data does not round-trip (error: %v)", err)
			}
			if len(sealed) == 0 {
				continue
			}
			flipped := int(bit) % (len(sealed) * 8)
			sealed[flipped/8] ^= 1 << (flipped % 8)
			if k.OpenRecord(sealed, tag, testNonce(1), tx, associated) == nil {
				t.Fatalf("flipped bit %d was not detected", flipped)
			}
		}
	})
}
