package archive

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// sumDigits is the number of hex digits of a file's SHA-256 that its name contains.
const sumDigits = 16

// Object describes a file in a target.
type Object struct {
	Name string // relative to the root of the target
	Size int64
	// SHA256 is the file's hash in hexadecimal. For the files that are shipped with the log, a
	// listing yields only the sumDigits digits that their names contain.
	SHA256 string
}

// Describe returns the description of a file with these bytes.
func Describe(name string, b []byte) Object {
	sum := sha256.Sum256(b)
	return Object{Name: name, Size: int64(len(b)), SHA256: hex.EncodeToString(sum[:])}
}

// PutBytes is PutVerified for a file in memory.
func PutBytes(ctx context.Context, t objstore.Target, o Object, b []byte, keepUntil time.Time) error {
	return PutVerified(ctx, t, o, bytes.NewReader(b), keepUntil)
}

// PutVerified stores the file that o describes, reads it back and checks it against o. It returns a
// *DamagedError if the target lost or changed the file. If keepUntil is not zero, a target that
// supports object lock refuses to delete the file before that time.
func PutVerified(ctx context.Context, t objstore.Target, o Object, content io.ReaderAt, keepUntil time.Time) error {
	sum, err := hex.DecodeString(o.SHA256)
	if err != nil || len(sum) != sha256.Size {
		return fmt.Errorf("BUG: backup file %q must not be stored without its SHA-256", o.Name)
	}
	if err := t.Put(ctx, o.Name, objstore.Content{ReaderAt: content, Size: o.Size, SHA256: [sha256.Size]byte(sum)}, keepUntil); err != nil {
		return err
	}
	if err := Check(ctx, t, o); err != nil {
		return fmt.Errorf("read back from %s: %w", t.Location(), err)
	}
	return nil
}

// Check reads a file and checks it against o. It needs no key and little memory. Damage is reported
// as a *DamagedError; other errors come from the target.
func Check(ctx context.Context, t objstore.Target, o Object) error {
	r, err := Open(ctx, t, o)
	if err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, r)
	return errors.Join(err, r.Close())
}

// Fetch reads a file, checks it against o, and returns its bytes. It uses buf if that is large
// enough.
func Fetch(ctx context.Context, t objstore.Target, o Object, buf []byte) ([]byte, error) {
	if o.Size < 0 || o.Size > FileBytesMax {
		return nil, &TooLargeError{What: "bytes in " + describeFile(o.Name), Max: FileBytesMax}
	}
	r, err := Open(ctx, t, o)
	if err != nil {
		return nil, err
	}
	b, err := readAll(r, buf, int(o.Size))
	if err = errors.Join(err, r.Close()); err != nil {
		return nil, err
	}
	return b, nil
}

// readAll reads r to the end, reusing buf. The expected length comes from the target and is not
// trusted, so readAll preallocates at most twice the size of PartPages pages, and beyond that grows
// the buffer as bytes arrive.
func readAll(r io.Reader, buf []byte, expected int) ([]byte, error) {
	buf = slices.Grow(buf[:0], min(expected, 2*PartPages*PageBytes)+1)
	for {
		if len(buf) == cap(buf) {
			buf = slices.Grow(buf, max(1, min(len(buf), expected+1-len(buf))))
		}
		n, err := r.Read(buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		if err == io.EOF {
			return buf, nil
		}
		if err != nil {
			return nil, err
		}
	}
}

// Open returns a reader of a file's stored bytes. If they do not match o, the reader ends with a
// *DamagedError instead of io.EOF, so the caller must not trust the bytes before it has read to the
// end.
func Open(ctx context.Context, t objstore.Target, o Object) (io.ReadCloser, error) {
	r, err := t.Get(ctx, o.Name, 0, -1)
	if err != nil {
		return nil, readError(o.Name, err)
	}
	return &checkedReader{ReadCloser: r, want: o, hash: sha256.New()}, nil
}

// readError converts a target's error for a missing file into a *DamagedError, and adds the file
// name to other errors.
func readError(name string, err error) error {
	if isMissing(err) {
		return &DamagedError{Name: name, Damage: Missing}
	}
	return fmt.Errorf("read %s: %w", describeFile(name), err)
}

func isMissing(err error) bool {
	_, ok := errors.AsType[*objstore.MissingError](err)
	return ok
}

// checkedReader compares the size and SHA-256 of a file with want while the file is read.
type checkedReader struct {
	io.ReadCloser
	want      Object
	hash      hash.Hash
	readBytes int64
}

func (r *checkedReader) Read(b []byte) (int, error) {
	n, err := r.ReadCloser.Read(b)
	r.readBytes += int64(n)
	r.hash.Write(b[:n])
	switch {
	case r.readBytes > r.want.Size:
		return 0, newDamagedError(r.want.Name, "it is longer than the %d bytes that were written", r.want.Size)
	case err == nil:
		return n, nil
	case err != io.EOF:
		return n, readError(r.want.Name, err)
	case r.readBytes < r.want.Size:
		return n, r.want.sizeError(r.readBytes)
	case len(r.want.SHA256) < sumDigits || !strings.HasPrefix(hex.EncodeToString(r.hash.Sum(nil)), r.want.SHA256):
		return n, newDamagedError(r.want.Name, "its SHA-256 is not the one that was written")
	}
	return n, io.EOF
}

func (o Object) sizeError(found int64) *DamagedError {
	damage := Shortened
	if found > o.Size {
		damage = Changed
	}
	return &DamagedError{Name: o.Name, Damage: damage, Detail: fmt.Sprintf("it has %d bytes, but %d were written", found, o.Size)}
}

// fetchRange reads a byte range that the file is known to contain.
func fetchRange(ctx context.Context, t objstore.Target, name string, from, length int64) ([]byte, error) {
	r, err := t.Get(ctx, name, from, length)
	if err != nil {
		return nil, readError(name, err)
	}
	b, err := readAll(io.LimitReader(r, length), nil, int(length))
	if err = errors.Join(err, r.Close()); err != nil {
		return nil, readError(name, err)
	}
	if int64(len(b)) < length {
		return nil, &DamagedError{Name: name, Damage: Shortened, Detail: fmt.Sprintf("it ends before byte %d", from+length)}
	}
	return b, nil
}
