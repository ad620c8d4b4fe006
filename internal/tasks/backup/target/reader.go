package target

import "io"

// ReadCloser makes a reader of two functions.
func ReadCloser(read func(p []byte) (int, error), done func() error) io.ReadCloser {
	return readCloser{read, done}
}

type readCloser struct {
	read func(p []byte) (int, error)
	done func() error
}

func (r readCloser) Read(p []byte) (int, error) { return r.read(p) }
func (r readCloser) Close() error               { return r.done() }
