//go:build unix

package data

import (
	"context"
	"errors"
	"os"
	"syscall"
	"testing"
)

// The test is not parallel, because its signal would also cancel the commands of other tests.
func TestShell_InterruptCancelsOnlyTheRunningQuery(t *testing.T) {
	s := &shell{isInteractive: true}
	err := s.cancelOnInterrupt(t.Context(), func(ctx context.Context) error {
		if err := syscall.Kill(os.Getpid(), syscall.SIGINT); err != nil {
			t.Fatal(err)
		}
		<-ctx.Done()
		return ctx.Err()
	})
	if !errors.Is(err, errInterrupted) {
		t.Errorf("the interrupted query returned %v, want %v", err, errInterrupted)
	}
	if err := s.cancelOnInterrupt(t.Context(), context.Context.Err); err != nil {
		t.Errorf("the next query returned %v", err)
	}
}
