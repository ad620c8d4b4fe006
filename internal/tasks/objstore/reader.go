package objstore

import "io"

// ReadCloser returns an io.ReadCloser whose Read calls read, and whose Close calls closeFunc.
func ReadCloser(read func(p []byte) (int, error), done func() error) io.ReadCloser {
	return readCloser{read, done}
}

type readCloser struct {
	read func(p []byte) (int, error)
	done func() error
}

func (r readCloser) Read(p []byte) (int, error) { return r.read(p) }
func (r readCloser) Close() error               { return r.done() }
