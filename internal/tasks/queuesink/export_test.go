package queuesink

import "github.com/rookerydb/rookery/internal/tasks/queuesink/consume"

// ReceiptID names the document that says that a task has stored a message.
func ReceiptID(task uint64, m *consume.Message) string { return booksOf(task).receiptID(m) }
