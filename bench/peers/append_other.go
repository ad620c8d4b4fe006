//go:build !linux

package main

import "errors"

// appender is a stub: it is implemented only on Linux.
type appender struct{}

func newAppender(string) (*appender, error) {
	return nil, errors.New("durable PUTs are measured on Linux only: they need direct I/O")
}

func (*appender) append([]byte) error { return nil }
