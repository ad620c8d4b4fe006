package queuesink

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// Definition configures the queues that a sink reads and the scripts that process their messages.
type Definition struct {
	Name                 string
	BrokerType           connection.Broker
	ConnectionStringName string
	// AllowEtlOnNonEncryptedChannel lets an encrypted database read over a connection without TLS.
	// It is named after the equivalent ETL option.
	AllowEtlOnNonEncryptedChannel bool
	// DeduplicationWindow is how long after a message any further message with the same ID is
	// dropped. Nil means WindowDefault, and 0 disables deduplication.
	DeduplicationWindow *timespan.Span
	Scripts             []Script
}

// Script is a JavaScript program with the queues or topics that it reads. It runs once per message,
// with the message's JSON body as `this`.
type Script struct {
	Name     string
	Queues   []string
	Script   string
	Disabled bool
	// Tombstones makes the script also run for Kafka records without a value. Otherwise they become
	// dead letters.
	Tombstones bool
}

func invalidField(field, format string, args ...any) error {
	return fault.Errorf(fault.Invalid, "%s: %s", field, fmt.Sprintf(format, args...))
}

// Parse parses a definition in the JSON form that clients send, and assigns names to unnamed
// scripts. Any error has kind fault.Invalid.
func Parse(text []byte) (d Definition, err error) {
	if err := json.Unmarshal(text, &d); err != nil {
		return Definition{}, invalidField("queue sink", "%s", strings.TrimPrefix(err.Error(), "json: "))
	}
	for i := range d.Scripts {
		if d.Scripts[i].Name == "" {
			d.Scripts[i].Name = fmt.Sprintf("Script #%d", i+1)
		}
	}
	return d, nil
}

// Window returns how long message IDs are kept for deduplication.
func (d *Definition) Window() time.Duration {
	if d.DeduplicationWindow == nil {
		return WindowDefault
	}
	return d.DeduplicationWindow.Duration()
}

// Check validates d, and returns an error of kind fault.Invalid for the first problem.
func (d *Definition) Check(engine *script.Engine) error {
	switch {
	case len(d.Scripts) == 0:
		return invalidField("Scripts", `add at least one, such as {"Queues":["orders"],"Script":"put('orders/' + this.Id, this)"}`)
	case len(d.Scripts) > ScriptsMax:
		return invalidField("Scripts", "there are %d, and the limit is %d", len(d.Scripts), ScriptsMax)
	case d.Window() > WindowMax:
		return invalidField("DeduplicationWindow", "the limit is %s", timespan.Span(WindowMax))
	}
	var queues []string
	for i, s := range d.Scripts {
		field := fmt.Sprintf("Scripts[%d]", i)
		if err := s.check(field, engine); err != nil {
			return err
		}
		if slices.ContainsFunc(d.Scripts[:i], func(other Script) bool { return strings.EqualFold(other.Name, s.Name) }) {
			return invalidField(field+".Name", "%q is listed twice; names are case-insensitive", s.Name)
		}
		for _, queue := range s.Queues {
			if s.Disabled {
				break
			}
			if slices.Contains(queues, queue) {
				return invalidField(field+".Queues", "%q is read twice, but each message goes to one script: merge the scripts", queue)
			}
			queues = append(queues, queue)
		}
	}
	return nil
}

func (s *Script) check(field string, engine *script.Engine) error {
	isInvalidName := func(name string) bool {
		return strings.TrimSpace(name) == "" || len(name) > nameBytesMax || strings.ContainsFunc(name, unicode.IsControl)
	}
	switch {
	case isInvalidName(s.Name):
		return invalidField(field+".Name", "use 1 to %d bytes without control characters", nameBytesMax)
	case len(s.Queues) == 0 || len(s.Queues) > QueuesMax:
		return invalidField(field+".Queues", "name 1 to %d queues or topics", QueuesMax)
	case slices.ContainsFunc(s.Queues, isInvalidName):
		return invalidField(field+".Queues", "each name needs 1 to %d bytes without control characters", nameBytesMax)
	case strings.TrimSpace(s.Script) == "":
		return invalidField(field+".Script", `it is empty, so messages would be dropped: write one, such as "put('orders/' + this.Id, this)"`)
	}
	if _, err := engine.Compile(s.Script, script.PatchBody); err != nil {
		return invalidField(field+".Script", "%v", err)
	}
	return nil
}

// findScript returns the script with which to retry a dead letter, given its queue and the name of
// the script that failed. The definition may have changed since then, so it prefers the enabled
// script that now reads that queue, and falls back to the enabled script with that name. It returns
// nil if there is neither.
func (d *Definition) findScript(queue, name string) *Script {
	i := slices.IndexFunc(d.Scripts, func(s Script) bool { return !s.Disabled && slices.Contains(s.Queues, queue) })
	if i < 0 {
		i = slices.IndexFunc(d.Scripts, func(s Script) bool { return !s.Disabled && strings.EqualFold(s.Name, name) })
	}
	if i < 0 {
		return nil
	}
	return &d.Scripts[i]
}
