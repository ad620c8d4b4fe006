//go:build linux

package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sync/atomic"
)

// session takes the place of a test for package nodes: it collects failures and cleanups.
type session struct {
	ctx      context.Context //nolint:containedctx // nodes.T returns it, as testing.T does
	cleanups []func()
	failed   atomic.Bool
}

func (s *session) Cleanup(f func()) { s.cleanups = append(s.cleanups, f) }

func (s *session) Context() context.Context { return s.ctx }

func (s *session) Helper() {}

func (s *session) Errorf(format string, args ...any) {
	fmt.Fprintf(os.Stderr, format+"\n", args...)
	s.failed.Store(true)
}

func (s *session) Fatal(args ...any) { s.Fatalf("%s", fmt.Sprint(args...)) }

func (s *session) Fatalf(format string, args ...any) {
	s.Errorf(format, args...)
	s.exit()
}

func (s *session) TempDir() string {
	dir, err := os.MkdirTemp("", "rookery-lab-")
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// exit runs the cleanups, and ends the process. The status is 1 if anything has failed.
func (s *session) exit() {
	for _, cleanup := range slices.Backward(s.cleanups) {
		cleanup()
	}
	if s.failed.Load() {
		os.Exit(1)
	}
	os.Exit(0)
}
