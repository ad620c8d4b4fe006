package objstore

import "io"

// ReadCloser returns an io.ReadCloser implemented by the two functions.
func ReadCloser(read func(p []byte) (int, error), closeFunc func() error) io.ReadCloser {
	return readCloser{read, closeFunc}
}

type readCloser struct {
	read      func(p []byte) (int, error)
	closeFunc func() error
}

func (r readCloser) Read(p []byte) (int, error) { return r.read(p) }
func (r readCloser) Close() error               { return r.closeFunc() }
