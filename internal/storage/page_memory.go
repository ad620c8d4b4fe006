package storage

import "sync"

// pageMemory allocates memory for a frameCache and, in an encrypted environment, for all other
// plaintext pages. Sizes are whole pages, and the initial contents are undefined.
type pageMemory interface {
	alloc(bytes int) ([]byte, error)
	free(data []byte)
}

// heapMemory allocates from the Go heap, and pools single pages.
type heapMemory struct{ single sync.Pool }

func (m *heapMemory) alloc(bytes int) ([]byte, error) {
	if bytes == pageBytes {
		if p, ok := m.single.Get().(*[pageBytes]byte); ok {
			return p[:], nil
		}
	}
	return make([]byte, bytes), nil
}

func (m *heapMemory) free(data []byte) {
	poison(data)
	if len(data) == pageBytes {
		m.single.Put((*[pageBytes]byte)(data))
	}
}
