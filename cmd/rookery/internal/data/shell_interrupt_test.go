//go:build unix

package data

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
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

// Without a handler, the signal would end the test's process.
func TestShell_InterruptCancelsThePreviewOfAWrite(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body) // The server notices a disconnection only after the body.
		if err := syscall.Kill(os.Getpid(), syscall.SIGINT); err != nil {
			t.Error(err)
			return
		}
		<-r.Context().Done()
	}))
	defer server.Close()
	s := &shell{queryRunner: &queryRunner{db: cli.Remote{BaseURL: server.URL}}, cmd: &cobra.Command{}, isInteractive: true}
	s.cmd.SetContext(t.Context())
	for _, input := range []string{
		"from Orders update { this.Freight = 0 }",
		".delete from Orders where Freight = 0",
		".delete orders/1",
		`.put orders/1 {"Freight": 0}`,
	} {
		if err := s.run(t.Context(), input); !errors.Is(err, errInterrupted) {
			t.Errorf("%s returned %v, want %v", input, err, errInterrupted)
		}
	}
}
