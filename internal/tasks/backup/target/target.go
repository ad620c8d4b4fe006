package target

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

// Target holds files by name. Names have "/" between their parts: see CheckName. All methods may be called by several goroutines at once.
type Target interface {
	// Put stores a file whole and durably, or not at all. It never overwrites: if the name exists with the same content it returns nil, otherwise *ExistsError.
	// After any other error the file may exist. Unless keepUntil is zero, S3 and Azure lock a new file until then; the others cannot.
	Put(ctx context.Context, name string, c Content, keepUntil time.Time) error
	// Get reads length bytes at from, or all that follows if length is -1. Where the file ends earlier, so does the reader, without an error. *MissingError if
	// there is no such file. ctx also governs the reader.
	Get(ctx context.Context, name string, from, length int64) (io.ReadCloser, error)
	// List yields the files whose names start with prefix, at any depth, in no particular order. It ends at its first error.
	List(ctx context.Context, prefix string) iter.Seq2[Object, error]
	// Remove deletes a file. A missing one is no error; a lock or a missing permission is a *RefusedError.
	Remove(ctx context.Context, name string) error
	// Sweep deletes what is left of uploads that began before the given time and never ended, as after a crash. List does not show these.
	Sweep(ctx context.Context, before time.Time) error
	// Location says where the files are, for people and without secrets: "s3://bucket/folder".
	Location() string
	// Close ends the connections. No call may be running.
	Close() error
}

// Opener opens a destination. Options.Open is the real one.
type Opener func(ctx context.Context, d Destination) (Target, error)

// Object is a file in a target.
type Object struct {
	Name string
	Size int64
}

// Content is what Put stores. It may be read more than once, and by several goroutines.
type Content struct {
	io.ReaderAt
	Size   int64
	SHA256 [sha256.Size]byte
	// Yield, if there is one, pauses while the database is busy, and tells whether it did. A folder calls it between pieces, and then syncs each:
	// it may share a disk with the journal, whose commits would wait for one long sync.
	Yield func() bool
}

// Bytes returns b as content. b must not change while it is in use.
func Bytes(b []byte) Content {
	return Content{ReaderAt: bytes.NewReader(b), Size: int64(len(b)), SHA256: sha256.Sum256(b)}
}

// Reader reads the content from its start.
func (c Content) Reader() *io.SectionReader { return io.NewSectionReader(c.ReaderAt, 0, c.Size) }

// ReadAll returns a whole file.
func ReadAll(ctx context.Context, t Target, name string) ([]byte, error) {
	r, err := t.Get(ctx, name, 0, -1)
	if err != nil {
		return nil, err
	}
	defer r.Close() //nolint:errcheck // only read
	return io.ReadAll(r)
}

// Compare is how a Put ends that finds its name taken: nil if the file holds c, else *ExistsError or the error of reading it.
func Compare(ctx context.Context, t Target, name string, c Content) error {
	r, err := t.Get(ctx, name, 0, c.Size+1)
	if _, missing := errors.AsType[*MissingError](err); missing { // worth another attempt
		return fmt.Errorf("the upload of %q was disturbed: somebody else has deleted the file or its parts", name)
	} else if err != nil {
		return err
	}
	defer r.Close() //nolint:errcheck // only read
	hash := sha256.New()
	if _, err := io.Copy(hash, r); err != nil {
		return err
	}
	if !bytes.Equal(hash.Sum(nil), c.SHA256[:]) {
		return &ExistsError{Location: t.Location(), Name: name}
	}
	return nil
}

// CheckName refuses a name that would leave its target, or that not every target can hold. Names may come from a manifest that anybody wrote.
func CheckName(name string) error {
	why := ""
	switch {
	case len(name) > NameBytesMax:
		why = fmt.Sprintf("it is longer than %d bytes", NameBytesMax)
	case !utf8.ValidString(name), strings.ContainsFunc(name, unicode.IsControl), strings.Contains(name, `\`):
		why = "it has a backslash, a control character or invalid UTF-8"
	case strings.HasSuffix(name, inProgress):
		why = "it ends in " + inProgress
	}
	for part := range strings.SplitSeq(name, "/") {
		if part == "" || part == "." || part == ".." {
			why = `a part of it is empty, "." or ".."`
		}
	}
	if why != "" {
		return Invalidf("%q cannot be the name of a backup file or folder: %s", name, why)
	}
	return nil
}

// CheckPrefix refuses a prefix with which no name can start.
func CheckPrefix(prefix string) error {
	if CheckName(prefix+"x") != nil {
		return CheckName(prefix)
	}
	return nil
}

// CheckRange refuses the arguments of a Get that make no sense.
func CheckRange(name string, from, length int64) error {
	if from < 0 || length < -1 || length > 0 && from+length < 0 {
		return Invalidf("cannot read %d bytes at offset %d of backup file %q", length, from, name)
	}
	return CheckName(name)
}

// Failed is a listing that has only an error.
func Failed(err error) iter.Seq2[Object, error] {
	return func(yield func(Object, error) bool) { yield(Object{}, err) }
}
