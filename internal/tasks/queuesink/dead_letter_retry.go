package queuesink

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/rookerydb/rookery/internal/storage"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// retryDeadLetters runs the current scripts for the dead letters that a user has marked for retry,
// which are the entries whose Dead field is false. It then waits for more of them, and returns only
// with an error. It does not need the broker.
func (s *sink) retryDeadLetters(ctx context.Context, onProgress func(backlog int64)) error {
	for after := int64(0); ; {
		var items []item
		err := s.DB.View(func(tx *storage.ReadTx) (err error) {
			bytes := 0
			for e, err := range s.deadLetters.Since(tx, after) {
				if err != nil || len(items) == consume.BatchMax || bytes >= transactionBytesMax {
					return err
				}
				if after = e.Etag; !e.Dead {
					items, bytes = append(items, s.newRetryItem(&e)), bytes+len(e.Origin)
				}
			}
			after, err = s.DB.Store().LastEtag(tx)
			return err
		})
		if err == nil {
			_, _, err = s.store(ctx, items)
		}
		if err == nil {
			onProgress(0)
			err = s.deadLetters.Await(ctx, after)
		}
		if err != nil {
			return err
		}
	}
}

// newRetryItem rebuilds the message of a dead letter from e.Origin, and pairs it with its current
// script. If either is missing, the item has a final failure, and so becomes a dead letter again.
func (s *sink) newRetryItem(e *deadletter.Entry) item {
	it := item{message: &consume.Message{}, program: &program{Script: &Script{}}, retriedDeadLetter: e}
	if json.Unmarshal([]byte(e.Origin), it.message) != nil {
		it.failure, it.failureIsFinal = &MessageError{"the dead letter was changed, and holds no message any more: discard it"}, true
	} else if script := s.Definition.findScript(it.message.Queue, e.Script); script != nil {
		it.program = s.newProgram(script)
	} else {
		it.failure, it.failureIsFinal = fmt.Errorf("no enabled script reads %q", it.message.Queue), true
	}
	return it
}
