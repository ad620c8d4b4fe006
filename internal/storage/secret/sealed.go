package secret

import (
	"fmt"
	"io"
	"runtime"
	"sync"

	"github.com/rookerydb/rookery/internal/base/invariant"
)

// Sealed holds one key. It stores the key XORed with a random pad, and keeps the pad elsewhere. The
// plaintext key exists only between the first Open and the last Close.
type Sealed struct {
	pad *[KeyBytes]byte // on the Go heap, so that neither location alone reveals the key

	stateMu   sync.Mutex // guards the fields below
	memory    region     // the masked key, followed by space for the plaintext key
	opened    int        // number of Open calls without a matching Close
	destroyed bool
	unneeded  runtime.Cleanup // destroys memory and pad when the Sealed becomes unreachable
}

// Offsets in Sealed.memory, a cache line apart.
const (
	combinedOff = 0
	clearOff    = 64
)

// Seal takes over key: it is wiped. The pad is drawn from random, which must be fit for keys.
// Errors are of kind fault.Unavailable, *LockError when o.MustLock, and those of random; key is
// wiped then, too. End with Destroy, or leave it to the collector, which destroys what nobody
// refers to any more.
func Seal(key *[KeyBytes]byte, random io.Reader, o Options) (*Sealed, error) {
	defer clear(key[:])
	s := &Sealed{pad: new([KeyBytes]byte)}
	if _, err := io.ReadFull(random, s.pad[:]); err != nil {
		return nil, fmt.Errorf("draw a pad: %w", err)
	}
	var err error
	if s.memory, err = takeRegion(clearOff+KeyBytes, o); err != nil {
		return nil, err
	}
	combine(s.combined(), key, s.pad)
	s.unneeded = runtime.AddCleanup(s, sealedRest.destroy, sealedRest{pad: s.pad, memory: s.memory})
	return s, nil
}

// Open returns the plaintext key. The caller must not modify it, and may use it until the matching
// Close.
func (s *Sealed) Open() *[KeyBytes]byte {
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	invariant.Assert(!s.destroyed, "Open of a destroyed key")
	if s.opened == 0 {
		combine(s.inClear(), s.combined(), s.pad)
	}
	s.opened++
	return s.inClear()
}

// Close ends one Open. The last Close wipes the plaintext key.
func (s *Sealed) Close() {
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	invariant.Assert(s.opened > 0, "Close of a key that is not open")
	s.opened--
	if s.opened == 0 {
		clear(s.inClear()[:])
		s.giveIfDestroyed()
	}
}

// Destroy destroys the key. Callers that have it open may use it until they call Close, but it
// cannot be opened again. Destroy is idempotent.
func (s *Sealed) Destroy() {
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	if s.destroyed {
		return
	}
	s.destroyed = true
	s.giveIfDestroyed()
}

// Locked reports whether the key's memory is locked against swapping.
func (s *Sealed) Locked() bool { return s.memory.lockErr == nil }

func (s *Sealed) giveIfDestroyed() {
	if s.destroyed && s.opened == 0 {
		s.unneeded.Stop()
		sealedRest{pad: s.pad, memory: s.memory}.destroy()
		s.memory.bytes = nil
	}
}

// sealedResources holds what must be wiped to destroy a key. It does not refer to the Sealed, so it
// can be the argument of its cleanup.
type sealedRest struct {
	pad    *[KeyBytes]byte
	memory region
}

func (r sealedRest) destroy() {
	clear(r.pad[:])
	r.memory.give()
}

func (s *Sealed) combined() *[KeyBytes]byte { return (*[KeyBytes]byte)(s.memory.bytes[combinedOff:]) }

func (s *Sealed) inClear() *[KeyBytes]byte { return (*[KeyBytes]byte)(s.memory.bytes[clearOff:]) }

// xorKeys sets dst to a XOR b.
func combine(dst, a, b *[KeyBytes]byte) {
	for i := range dst {
		dst[i] = a[i] ^ b[i]
	}
}
