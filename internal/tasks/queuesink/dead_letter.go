package queuesink

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
	"github.com/rookerydb/rookery/internal/tasks/queuesink/consume"
)

// The steps at which a message can fail.
const (
	stepParse  = "Parse"
	stepScript = "Script"
	stepWrite  = "Write"
)

// deadLetterID returns the ID of a message's dead letter. IDs of different messages never collide,
// and a redelivered message gets the same ID if it has an offset or a message ID; otherwise the ID
// is random. The hash after an offset distinguishes topics that had the same name.
func deadLetterID(m *consume.Message) string {
	switch {
	case m.Place != nil:
		return fmt.Sprintf("%s/%d/%d-%s", m.Queue, m.Place.Partition, m.Place.Offset, hash(m.Queue, m.Place.Log)[:6])
	case m.ID != "":
		return m.Queue + "/" + hash(m.Queue, m.Source, m.ID, string(m.Body))[:20]
	}
	return m.Queue + "/" + unicode15.ToLower(rand.Text()[:20])
}

// deadLetter returns the dead letter for a failed item. The broker keeps no copy of an acknowledged
// message, so the entry's Origin holds the whole message as JSON, for a later retry. Its Input
// holds only the start of the body, for display.
func (it *item) deadLetter(now time.Time) (deadletter.Entry, error) {
	e := deadletter.Entry{Script: it.program.Name, Tries: 1}
	if it.retriedDeadLetter != nil {
		e = *it.retriedDeadLetter
		e.Tries++
	} else {
		origin, err := json.Marshal(it.message)
		if err != nil {
			return e, err
		}
		body := it.message.Body
		e.ID, e.Origin, e.Input = deadLetterID(it.message), string(origin), string(body[:min(len(body), inputBytesMax)])
	}
	e.Dead, e.FailedAt, e.Error, e.Step, e.Line = true, now, it.failure.Error(), stepScript, 0
	if thrown, ok := errors.AsType[*script.ScriptError](it.failure); ok {
		e.Line = thrown.Line
	}
	if _, ok := errors.AsType[*MessageError](it.failure); ok {
		e.Step = stepParse
	}
	if it.writeRejected {
		e.Step = stepWrite
	}
	return e, nil
}
