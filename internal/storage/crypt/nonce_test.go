package crypt_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/zeebo/xxh3"
)

func TestNonces_ConsistOfRandomBytesAndCounter(t *testing.T) {
	n := crypt.NewNonces(bytes.NewReader(sequentialBytes(16, 1)))
	for _, want := range [][12]byte{
		{1, 2, 3, 4, 5, 6, 7, 8, 1, 0, 0, 0},
		{9, 10, 11, 12, 13, 14, 15, 16, 2, 0, 0, 0},
	} {
		got, err := n.Next()
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("Next: error %v, nonce (-want +got):\n%s", err, diff)
		}
	}
	if _, err := n.Next(); !errors.Is(err, io.EOF) {
		t.Errorf("with the random source exhausted: got %v, want EOF", err)
	}
}

func TestNonces_FailBeforeCounterWraps(t *testing.T) {
	n := crypt.NewLimitedNonces(2, newRandom(1))
	for range 2 {
		if _, err := n.Next(); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // the error is permanent
		_, err := n.Next()
		var exhausted *crypt.NonceExhaustedError
		if !errors.As(err, &exhausted) || exhausted.Flushes != 2 || fault.Of(err) != fault.Unavailable {
			t.Errorf("got %v, want *NonceExhaustedError after 2", err)
		}
	}
}

// If the random source fails partway, no partial nonce is returned.
func TestNonces_FailWhenEntropyFails(t *testing.T) {
	errEntropy := errors.New("no entropy")
	n := crypt.NewNonces(io.MultiReader(bytes.NewReader(sequentialBytes(3, 1)), iotest.ErrReader(errEntropy)))
	if got, err := n.Next(); !errors.Is(err, errEntropy) || got != [12]byte{} {
		t.Errorf("Next = %x, %v, want a zero nonce and the source's error", got, err)
	}
}

// TestNonces_NeverRepeatForAPage simulates page writes across reopens, power cuts and restored
// backups, and checks that no page is ever sealed twice with the same nonce. It shows that restored
// state has no influence on the nonces.
//
// A reopen, for whatever reason, is simulated by a new generator. It happens before a flush with
// the probability 4/(writes/opens). That yields the wanted number of opens, because a flush writes
// 3.5 pages on average.
func TestNonces_NeverRepeatForAPage(t *testing.T) {
	writes, opens := 10_000_000, 1_000_000
	if testing.Short() {
		writes, opens = 500_000, 50_000
	}
	const seed = 7
	t.Logf("seed %d", seed)
	rng, entropy := rand.New(rand.NewPCG(seed, 0)), newRandom(seed)
	// For each write, the hash of its page number and nonce. Ten million 64-bit hashes collide by
	// accident once in 370,000 test runs.
	writeHashes := make([]uint64, 0, writes)
	position, backupPosition := uint64(1), uint64(1)
	nonces, openCount := crypt.NewNonces(entropy), 1
	for len(writeHashes) < writes {
		if openCount < opens && rng.IntN(writes/opens) < 4 {
			nonces, openCount = crypt.NewNonces(entropy), openCount+1
			switch rng.IntN(10) {
			case 0: // restore a backup
				position = backupPosition
			case 1:
				backupPosition = position
			}
		}
		nonce, err := nonces.Next()
		if err != nil {
			t.Fatal(err)
		}
		// One flush writes up to six consecutive pages. position is the next page to write, in
		// quarters of a page. It steps back a little after each flush, so that later flushes write
		// some pages again.
		for range min(1+rng.IntN(6), writes-len(writeHashes)) {
			var pageAndNonce [20]byte
			binary.LittleEndian.PutUint64(pageAndNonce[:], position/4)
			copy(pageAndNonce[8:], nonce[:])
			writeHashes = append(writeHashes, xxh3.Hash(pageAndNonce[:]))
			position += 4
		}
		position -= uint64(rng.IntN(8))
	}
	if openCount < opens*9/10 {
		t.Errorf("simulated only %d of %d opens, want at least nine tenths", openCount, opens)
	}
	slices.Sort(writeHashes)
	if distinct := len(slices.Compact(writeHashes)); distinct != writes {
		t.Errorf("%d of %d page writes reused a nonce", writes-distinct, writes)
	}
}
