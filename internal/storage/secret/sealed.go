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
	openCount int        // number of Open calls without a matching Close
	destroyed bool
	cleanup   runtime.Cleanup // destroys memory and pad when the Sealed becomes unreachable
}

// Offsets in Sealed.memory, a cache line apart.
const (
	maskedOff    = 0
	plaintextOff = 64
)

// Seal stores key in a new Sealed, and wipes key even if it returns an error. The pad is read from
// random, which must be cryptographically secure. The caller should call Destroy; otherwise the key
// is destroyed when the garbage collector finds the Sealed unreachable.
//
// Seal returns errors from random, and errors of kind fault.Unavailable. If o.MustLock is set and
// the memory cannot be locked, the error is a *LockError.
func Seal(key *[KeyBytes]byte, random io.Reader, o Options) (*Sealed, error) {
	defer clear(key[:])
	s := &Sealed{pad: new([KeyBytes]byte)}
	if _, err := io.ReadFull(random, s.pad[:]); err != nil {
		return nil, fmt.Errorf("generate a pad: %w", err)
	}
	var err error
	if s.memory, err = allocRegion(plaintextOff+KeyBytes, o); err != nil {
		return nil, err
	}
	xorKeys(s.masked(), key, s.pad)
	s.cleanup = runtime.AddCleanup(s, sealedResources.destroy, sealedResources{pad: s.pad, memory: s.memory})
	return s, nil
}

// Open returns the plaintext key. The caller must not modify it, and may use it until the matching
// Close.
func (s *Sealed) Open() *[KeyBytes]byte {
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	invariant.Assert(!s.destroyed, "Open of a destroyed key")
	if s.openCount == 0 {
		xorKeys(s.plaintext(), s.masked(), s.pad)
	}
	s.openCount++
	return s.plaintext()
}

// Close ends one Open. The last Close wipes the plaintext key.
func (s *Sealed) Close() {
	s.stateMu.Lock()
	defer s.stateMu.Unlock()
	invariant.Assert(s.openCount > 0, "Close of a key that is not open")
	s.openCount--
	if s.openCount == 0 {
		clear(s.plaintext()[:])
		s.releaseIfDestroyed()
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
	s.releaseIfDestroyed()
}

// Locked reports whether the key's memory is locked against swapping.
func (s *Sealed) Locked() bool { return s.memory.lockErr == nil }

// releaseIfDestroyed wipes the key and releases its memory if Destroy has been called and no caller
// has the key open. The caller must hold stateMu.
func (s *Sealed) releaseIfDestroyed() {
	if s.destroyed && s.openCount == 0 {
		s.cleanup.Stop()
		sealedResources{pad: s.pad, memory: s.memory}.destroy()
		s.memory.bytes = nil
	}
}

// sealedResources holds what must be wiped to destroy a key. It does not refer to the Sealed, so it
// can be the argument of its cleanup.
type sealedResources struct {
	pad    *[KeyBytes]byte
	memory region
}

func (r sealedResources) destroy() {
	clear(r.pad[:])
	r.memory.release()
}

func (s *Sealed) masked() *[KeyBytes]byte { return (*[KeyBytes]byte)(s.memory.bytes[maskedOff:]) }

func (s *Sealed) plaintext() *[KeyBytes]byte { return (*[KeyBytes]byte)(s.memory.bytes[plaintextOff:]) }

// xorKeys sets dst to a XOR b.
func xorKeys(dst, a, b *[KeyBytes]byte) {
	for i := range dst {
		dst[i] = a[i] ^ b[i]
	}
}
