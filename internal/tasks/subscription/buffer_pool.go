package subscription

import "sync"

// bufferPool holds the buffers of batches for reuse. The zero value is ready to use.
type bufferPool struct {
	buffers sync.Pool // holds *[]byte
}

// get returns an empty buffer from the pool, or nil if the pool has none.
func (p *bufferPool) get() []byte {
	if buffer, ok := p.buffers.Get().(*[]byte); ok {
		return (*buffer)[:0]
	}
	return nil
}

// put returns a buffer to the pool, unless it has grown to more than twice batchBytesMax. The buffer
// must no longer be in use.
func (p *bufferPool) put(buffer []byte) {
	if cap(buffer) > 0 && cap(buffer) <= 2*batchBytesMax {
		p.buffers.Put(&buffer)
	}
}
