package objstore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"iter"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// Target stores files by name. The elements of a name are separated by "/"; see CheckName. A Target
// is safe for concurrent use.
type Target interface {
	// Put stores a file atomically and durably. It never overwrites: if the name exists, it returns
	// nil if the content is the same, and otherwise an *ExistsError. After any other error the file
	// may or may not exist. If keepUntil is not zero, S3 and Azure put an object lock on a new
	// file, which prevents its deletion until then. The other targets ignore keepUntil.
	Put(ctx context.Context, name string, c Content, keepUntil time.Time) error
	// Get opens length bytes at the given offset, or the rest of the file if length is -1. If the
	// file ends earlier, so does the reader, without an error. Get returns a *MissingError if the
	// file does not exist. ctx also applies to the reader.
	Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error)
	// List yields the files whose names start with prefix, at any depth, in no particular order. It
	// stops at the first error.
	List(ctx context.Context, prefix string) iter.Seq2[Object, error]
	// Remove deletes a file. A missing file is not an error. An object lock (see Put) or a missing
	// permission causes a *RefusedError.
	Remove(ctx context.Context, name string) error
	// Sweep deletes the remains of uploads that began before the given time and never finished, for
	// example because of a crash. List does not show these.
	Sweep(ctx context.Context, before time.Time) error
	// CheckLocking returns an error unless the bucket or container confirms that it enforces object
	// locks. A successful Put proves nothing, because some servers ignore the lock. The kinds of
	// targets that ignore keepUntil return nil.
	CheckLocking(ctx context.Context) error
	// Location returns a human-readable location without secrets, such as "s3://bucket/folder".
	Location() string
	// Close closes the connections. No other call may be in progress.
	Close() error
}

// Opener opens a destination. Outside of tests, it is Options.Open.
type Opener func(ctx context.Context, d Destination) (Target, error)

// Object is a file in a target.
type Object struct {
	Name string
	Size int64
}

// Content is the data that Put stores. It may be read more than once, and concurrently.
type Content struct {
	io.ReaderAt
	Size   int64
	SHA256 [sha256.Size]byte
	// Yield, if not nil, pauses while the database is busy, and reports whether it did. A Folder
	// calls it between chunks, and syncs after each pause: the folder may share a disk with the
	// journal, whose commits would stall behind one long sync.
	Yield func() bool
}

// Bytes returns b as content. b must not change while it is in use.
func Bytes(b []byte) Content {
	return Content{ReaderAt: bytes.NewReader(b), Size: int64(len(b)), SHA256: sha256.Sum256(b)}
}

// Reader reads the content from its start.
func (c Content) Reader() *io.SectionReader { return io.NewSectionReader(c.ReaderAt, 0, c.Size) }

// ReadAll returns the entire content of a file.
func ReadAll(ctx context.Context, t Target, name string) ([]byte, error) {
	r, err := t.Get(ctx, name, 0, -1)
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // opened for reading only
	return io.ReadAll(r)
}

// CompareExisting finishes a Put that found its name in use. It returns nil if the existing file
// holds c, and otherwise an *ExistsError or the read error. It reads one byte more than c.Size, so
// that a longer file that starts with c does not match.
func CompareExisting(ctx context.Context, t Target, name string, c Content) error {
	r, err := t.Get(ctx, name, 0, c.Size+1)
	// the file has disappeared again; a plain error makes Retry repeat the Put
	if _, missing := errors.AsType[*MissingError](err); missing {
		return fmt.Errorf("the upload of %q failed: another client has deleted the file or its parts", name)
	} else if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // opened for reading only
	hash := sha256.New()
	if _, err := io.Copy(hash, r); err != nil {
		return err
	}
	if !bytes.Equal(hash.Sum(nil), c.SHA256[:]) {
		return &ExistsError{Location: t.Location(), Name: name}
	}
	return nil
}

// CheckName rejects a name that would escape its target, or that some kind of target cannot store.
// Names may come from an untrusted manifest.
func CheckName(name string) error {
	reason := ""
	switch {
	case len(name) > NameBytesMax:
		reason = fmt.Sprintf("it is longer than %d bytes", NameBytesMax)
	case !utf8.ValidString(name), strings.ContainsFunc(name, unicode.IsControl), strings.Contains(name, `\`):
		reason = "it has a backslash, a control character or invalid UTF-8"
	case strings.HasSuffix(name, inProgressSuffix):
		reason = "it ends in " + inProgressSuffix
	}
	for part := range strings.SplitSeq(name, "/") {
		if part == "" || part == "." || part == ".." {
			reason = `a part of it is empty, "." or ".."`
		}
	}
	if reason != "" {
		return Invalidf("%q cannot be the name of a backup file or folder: %s", name, reason)
	}
	return nil
}

// CheckPrefix rejects a prefix with which no valid name can start. A prefix may be empty or end in
// "/", which a name may not, so CheckPrefix tests the prefix with a letter appended.
func CheckPrefix(prefix string) error {
	if CheckName(prefix+"x") != nil {
		return CheckName(prefix)
	}
	return nil
}

// CheckRange validates the arguments of Get. It also rejects a range whose end overflows an int64.
func CheckRange(name string, from, length int64) error {
	if from < 0 || length < -1 || length > 0 && from+length < 0 {
		return Invalidf("cannot read %d bytes at offset %d of backup file %q", length, from, name)
	}
	return CheckName(name)
}

// FailedListing returns a listing that yields only err.
func FailedListing(err error) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) { yield(Object{}, err) }
}
