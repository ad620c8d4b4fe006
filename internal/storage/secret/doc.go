// Package secret provides memory for data that must never reach the disk: encryption keys and
// decrypted pages.
//
// Start at Sealed (sealed.go), which holds one key, and Arena (arena.go), which allocates memory
// for decrypted pages in page-sized units called frames.
//
// Both use memory outside the Go heap, which the garbage collector neither moves nor copies. The
// memory is locked against swapping where the system allows it, excluded from core dumps on Linux,
// and wiped when it is freed. A key is stored XORed with a random pad that is kept on the Go heap,
// and exists in plaintext only between Sealed.Open and Sealed.Close. If locking fails and
// Options.MustLock is not set, the memory is used anyway, and Stats.LockFailures or Sealed.Locked
// shows the failure.
//
// AllocOnHeap is the fallback for pages that only the garbage collector can free.
//
// On systems other than Linux, macOS and Windows, the package uses ordinary heap memory, which
// counts as not locked.
//
// All types are safe for concurrent use. The package knows nothing about page contents, ciphers or
// transactions.
package secret
