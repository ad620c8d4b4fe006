package crypt

import (
	"reflect" //nolint:depguard // the ciphers' types have no name outside the standard library, and their size is asked for once
	"sync"
	"unsafe"
)

// An eraser clears the key schedule of a library cipher, which has no method for that.
//
// It works on pointers to structs that contain no pointers, such as the ciphers of crypto/aes,
// crypto/cipher and chacha20poly1305. It ignores any other type: the program then keeps working,
// but TestErase_SupportsCurrentCipherTypes fails.
type eraser struct {
	typ   reflect.Type // nil if the type cannot be cleared
	bytes uintptr
}

// newEraser returns the eraser for ciphers of the same type as example.
func newEraser(example any) eraser {
	typ := reflect.TypeOf(example)
	if typ == nil || typ.Kind() != reflect.Pointer || !isPointerFree(typ.Elem()) {
		return eraser{}
	}
	return eraser{typ: typ, bytes: typ.Elem().Size()}
}

// erase zeroes the vector registers and the struct that cipher points to. The cipher must not be
// used afterwards.
func (e eraser) erase(cipher any) {
	wipeRegisters()
	if reflect.TypeOf(cipher) != e.typ || e.typ == nil {
		return
	}
	wipe(unsafe.Slice((*byte)(reflect.ValueOf(cipher).UnsafePointer()), e.bytes))
}

// algorithmErasers returns two erasers for algorithm a: one for its block cipher, and one for its
// AEAD. Only AES has a block cipher; for ChaCha20, the first eraser does nothing.
func algorithmErasers(a Algorithm) (blocks, aeads eraser) {
	if a == AESGCM {
		return aesErasers()
	}
	return eraser{}, chachaEraser()
}

// The cipher types are inspected only once, because that takes longer than opening a page.
var (
	aesErasers = sync.OnceValues(func() (blocks, aeads eraser) {
		return newEraser(mustAES(make([]byte, KeyBytes))), aeadEraser(AESGCM)
	})
	chachaEraser = sync.OnceValue(func() eraser { return aeadEraser(ChaCha20Poly1305) })
)

// aeadEraser returns the eraser for the AEAD type of algorithm a, by inspecting a cipher with an
// all-zero key.
func aeadEraser(a Algorithm) eraser {
	k := &Keys{algorithm: a}
	return newEraser(k.newAEAD(new(scratch)))
}

// isPointerFree reports whether t contains no pointers, so that it can be zeroed without involving
// the garbage collector.
func isPointerFree(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Bool, reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64,
		reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		return true
	case reflect.Array:
		return isPointerFree(t.Elem())
	case reflect.Struct:
		for field := range t.Fields() {
			if !isPointerFree(field.Type) {
				return false
			}
		}
		return true
	default:
		return false
	}
}
