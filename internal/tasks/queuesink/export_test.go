package queuesink

import "github.com/rookerydb/rookery/internal/tasks/queuesink/consume"

// ReceiptID returns the ID of the document that records that a task has stored m.
func ReceiptID(task uint64, m *consume.Message) string { return newCheckpointStore(task).receiptID(m) }
