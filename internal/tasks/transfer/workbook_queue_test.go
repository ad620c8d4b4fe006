package transfer_test

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

func TestWorkbookQueue_LoadsOneAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o := transfer.ImportOptions{DryRun: true, Workbooks: transfer.NewWorkbookQueue()}
		finished := make(chan error, 4)
		start := func(ctx context.Context, file io.Reader) {
			go func() {
				_, err := transfer.Import(ctx, nil, nil, file, o, func(transfer.Report) {})
				finished <- err
			}()
			synctest.Wait()
		}
		wantFinished := func(want int) {
			t.Helper()
			synctest.Wait()
			if got := len(finished); got != want {
				t.Errorf("%d imports have finished, want %d", got, want)
			}
		}
		zip := "PK\x03\x04" + strings.Repeat("x", 1<<20)
		stalled, upload := io.Pipe()
		ctx, cancel := context.WithCancel(t.Context())
		start(t.Context(), io.MultiReader(strings.NewReader(zip), stalled))
		start(ctx, strings.NewReader(zip))
		start(t.Context(), strings.NewReader(zip))
		wantFinished(0)
		start(t.Context(), strings.NewReader("{}"))
		wantFinished(1)
		cancel()
		wantFinished(2)
		upload.CloseWithError(io.EOF)
		wantFinished(4)
	})
}
