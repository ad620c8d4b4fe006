package docstore

import (
	"github.com/rookerydb/rookery/internal/base/invariant"
	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/storage/compression/zdict"
)

// A BodyBuffer holds one compact body at a time, so that a loop over documents does not allocate each.
// The zero value is ready to use.
type BodyBuffer struct{ buf []byte }

// read is like Store.plainBody, but the result is valid only until the next call.
func (b *BodyBuffer) read(s *Store, tx storage.Tx, field []byte) (_ []byte, err error) {
	switch {
	case zdict.IsCompact(field):
		b.buf, err = s.plainBody(b.buf, tx, field)
	case invariant.Enabled && !zdict.IsCompressed(field) && len(field) < zdict.FastBytesMin:
		// Few tests have enough documents for a dictionary, but all should notice a retained body.
		clear(b.buf)
		b.buf = append(b.buf[:0], field...)
	default:
		return s.plainBody(nil, tx, field)
	}
	return b.buf, err
}
