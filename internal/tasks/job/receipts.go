package job

import (
	"context"

	"github.com/rookerydb/rookery/internal/documents/receipt"
)

// receiptCleanup removes the idempotency receipts of clients that have not written for a long time.
var receiptCleanup = Job{
	Name: "ReceiptCleanup", Placement: EachNode,
	FailureMessage: "failed to remove receipts",
	Definitions: FromRecord("", func(o Options, _ []byte) (Plan, error) {
		pass := func(ctx context.Context) (int64, error) {
			removed, err := o.DB.CleanReceipts(ctx)
			return int64(removed), err
		}
		isIdle := func() (bool, error) {
			has, err := o.DB.HasReceipts()
			return !has, err
		}
		return Plan{Interval: receipt.Retention / 4, Pass: pass, IsIdle: isIdle}, nil
	}),
}
