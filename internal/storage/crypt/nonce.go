package crypt

import (
	"encoding/binary"
	"fmt"
	"io"
	"sync"

	"github.com/rookerydb/rookery/internal/base/mutation"
)

// Nonces generates a unique nonce for each flush of an environment, even across processes and
// restores.
//
// The generator stores nothing on disk, so restoring a backup cannot make it repeat earlier nonces.
// Eight bytes of the nonce are random for each flush, and the other four count the flushes since
// the environment was opened. All pages of a flush share the nonce, because each page has its own
// key.
//
// Two writes of one page get the same nonce only if both their counters and their random bytes
// match. If the environment is opened r times, with f flushes each time, that probability is below
// f*r*r/2^65. The bound is 1 in 32 if r and f are both a million, and 1 in 33 million if r is a
// thousand and f is a million.
type Nonces struct {
	random io.Reader
	// the highest value that count may reach; flushesMax except in tests
	countMax uint32

	mu    sync.Mutex // guards count
	count uint32
}

// NewNonces returns a generator that reads from random, which must be cryptographically secure:
// crypto/rand.Reader in a running server.
func NewNonces(random io.Reader) *Nonces { return &Nonces{random: random, countMax: flushesMax} }

// Next returns the nonce for the next flush. It returns a *NonceExhaustedError if the counter is
// exhausted, or an error from the random source.
//
// The branch for mutation.ReuseNonce is a deliberate bug for mutation testing. A normal build never
// takes it.
func (n *Nonces) Next() (nonce [NonceBytes]byte, err error) {
	count, err := n.nextCount()
	if err != nil {
		return nonce, err
	}
	if _, err := io.ReadFull(n.random, nonce[nonceRandomOff:nonceCountOff]); err != nil {
		return [NonceBytes]byte{}, fmt.Errorf("generate a nonce: %w", err)
	}
	if mutation.Is(mutation.ReuseNonce) {
		return [NonceBytes]byte{1}, nil
	}
	binary.LittleEndian.PutUint32(nonce[nonceCountOff:], count)
	return nonce, nil
}

func (n *Nonces) nextCount() (uint32, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.count == n.countMax {
		return 0, &NonceExhaustedError{Flushes: n.count}
	}
	n.count++
	return n.count, nil
}
