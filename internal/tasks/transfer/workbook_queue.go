package transfer

import "context"

// WorkbookQueue runs the workbook imports of a server one at a time, because each may hold a
// quarter of a small server's memory. Other formats are streamed, and never wait.
type WorkbookQueue struct{ slot chan struct{} }

// NewWorkbookQueue returns an empty queue.
func NewWorkbookQueue() *WorkbookQueue { return &WorkbookQueue{slot: make(chan struct{}, 1)} }

// newLock returns the functions with which one import waits for its turn and ends it. The release
// function does nothing unless acquire has succeeded.
func (q *WorkbookQueue) newLock(ctx context.Context) (acquire func() error, release func()) {
	held := false
	acquire = func() error {
		select {
		case q.slot <- struct{}{}:
			held = true
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	release = func() {
		if held {
			<-q.slot
		}
	}
	return acquire, release
}
