package values

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/cluster/state"
)

// Command is a command that changes the values of one database, such as its compare-exchange values
// and identities. The values are stored in the environment of the Raft log and not in the State, so
// that millions of them need no memory. The result of a Command depends only on the command, the
// stored values, and the state.Database that the command names.
type Command interface {
	state.Command
	database() string
	// check rejects a command that is invalid in every State.
	check() error
	// apply changes the store. rejected is the reason why the command had no effect, and becomes
	// its result. err is a storage error.
	apply(w *Writer, e state.Entry) (out Outcome, rejected, err error)
}

// DatabaseName returns the name of the database that cmd changes.
func DatabaseName(cmd Command) string { return cmd.database() }

// Check rejects a command that is invalid in every State.
func Check(cmd Command) error { return cmd.check() }

// PutCompareExchange stores a value under a key. The index of a value, which serves as its version,
// is the log index of its last change. If Index is 0, the key must not exist; otherwise the current
// value must have that index. If this condition is not met, nothing changes, and
// ExchangeOutcome.Successful is false. Errors: *state.DatabaseMissingError,
// *state.InvalidCommandError, *CompareExchangeKeyTooLongError, fault.TooLarge.
type PutCompareExchange struct {
	Name  string // database name
	Key   string
	Index uint64
	Value json.RawMessage // a JSON object with "Object" (any JSON) and optionally "@metadata" (an object)
	// Expires is when the value expires; zero means never. NewPutCompareExchange takes it from the
	// metadata.
	Expires time.Time `json:",omitzero"`
}

// DeleteCompareExchange deletes the value of Key if it has the given Index. The outcome reports
// whether the value was deleted. Errors: *state.DatabaseMissingError, *state.InvalidCommandError,
// *CompareExchangeKeyTooLongError.
type DeleteCompareExchange struct {
	Name  string // database name
	Key   string
	Index uint64
}

// ExpireCompareExchange deletes up to expireMax values of the database Name that had expired when
// the command was proposed, oldest first. Outcome.Numbers[0] is the number of deleted values.
// Errors: *state.DatabaseMissingError.
type ExpireCompareExchange struct{ Name string }

// NextIdentities allocates numbers from identities, which start at 1. Each element of Takes names
// an identity and a count. Outcome.Numbers holds the last allocated number for each element of
// Takes, in the same order. Errors: *state.DatabaseMissingError, *state.InvalidCommandError.
type NextIdentities struct {
	Name  string // database name
	Takes []IdentityRequest
}

// IdentityRequest requests Count numbers, at least 1, from an identity. Identity names are
// case-insensitive, and end with "|".
type IdentityRequest struct {
	Identity string
	Count    int64
}

// SeedIdentity sets the latest value of an identity. Unless Force is set, it only raises the value.
// Outcome.Numbers[0] is the identity's latest value afterwards. Errors:
// *state.DatabaseMissingError, *state.InvalidCommandError.
type SeedIdentity struct {
	Name     string // database name
	Identity string
	Value    int64
	Force    bool
}

// Type returns the command's name in the log.
func (PutCompareExchange) Type() string { return "PutCompareExchange" }

// Type returns the command's name in the log.
func (DeleteCompareExchange) Type() string { return "DeleteCompareExchange" }

// Type returns the command's name in the log.
func (ExpireCompareExchange) Type() string { return "ExpireCompareExchange" }

// Type returns the command's name in the log.
func (NextIdentities) Type() string { return "NextIdentities" }

// Type returns the command's name in the log.
func (SeedIdentity) Type() string { return "SeedIdentity" }

func (c PutCompareExchange) database() string    { return c.Name }
func (c DeleteCompareExchange) database() string { return c.Name }
func (c ExpireCompareExchange) database() string { return c.Name }
func (c NextIdentities) database() string        { return c.Name }
func (c SeedIdentity) database() string          { return c.Name }

// NewPutCompareExchange returns a command that stores object, and metadata unless that is empty.
// The expiration time comes from the metadata's @expires. The error is a
// *state.InvalidCommandError.
func NewPutCompareExchange(databaseName, key string, index uint64, object, metadata json.RawMessage) (PutCompareExchange, error) {
	cmd := PutCompareExchange{Name: databaseName, Key: key, Index: index}
	value := append([]byte(`{"Object":`), object...)
	if len(metadata) > 0 {
		var m struct {
			Expires *string `json:"@expires"`
		}
		if err := json.Unmarshal(metadata, &m); err != nil {
			return cmd, &state.InvalidCommandError{Field: "@metadata", Reason: err.Error()}
		}
		if m.Expires != nil {
			var err error
			if cmd.Expires, err = parseExpires(*m.Expires); err != nil {
				return cmd, err
			}
		}
		value = append(append(value, `,"@metadata":`...), metadata...)
	}
	cmd.Value = append(value, '}')
	return cmd, nil
}

// parseExpires parses the value of @expires, which is RFC 3339 with an optional zone that defaults
// to UTC. The result is never earlier than one second after the start of 1970.
func parseExpires(text string) (time.Time, error) {
	t, err := timestamp.Parse(text)
	if err != nil || !state.IsEncodableTime(t) {
		return time.Time{}, &state.InvalidCommandError{
			Field: "@expires", Reason: fmt.Sprintf("%q is not a time such as 2030-01-02T12:00:00.0000000Z", text),
		}
	}
	if t.Unix() < 1 { // Expiration times are stored as ticks since 1970, and zero would mean "never".
		t = time.Unix(1, 0)
	}
	return t.UTC(), nil
}

func (c PutCompareExchange) check() error {
	if len(c.Value) > CompareExchangeBytesMax {
		return valueTooLarge(c.Key, len(c.Value))
	}
	return checkExchangeKey(c.Key)
}

func (c DeleteCompareExchange) check() error { return checkExchangeKey(c.Key) }

func (ExpireCompareExchange) check() error { return nil }

func (c NextIdentities) check() error {
	if len(c.Takes) == 0 || len(c.Takes) > identityRequestsMax {
		return &state.InvalidCommandError{
			Field: "Takes", Reason: fmt.Sprintf("has %d identities, but must have 1 to %d", len(c.Takes), identityRequestsMax),
		}
	}
	for _, request := range c.Takes {
		if request.Count < 1 || request.Count > math.MaxInt32 {
			return &state.InvalidCommandError{Field: "Count", Reason: fmt.Sprintf("is %d, but must be between 1 and %d", request.Count, math.MaxInt32)}
		}
		if err := checkIdentity(request.Identity); err != nil {
			return err
		}
	}
	return nil
}

func (c SeedIdentity) check() error {
	if c.Value < 0 {
		return &state.InvalidCommandError{Field: "Value", Reason: fmt.Sprintf("%d is negative", c.Value)}
	}
	return checkIdentity(c.Identity)
}

func checkExchangeKey(key string) error {
	switch {
	case key == "":
		return &state.InvalidCommandError{Field: "key", Reason: "is empty"}
	case len(key) > CompareExchangeKeyBytesMax:
		return &CompareExchangeKeyTooLongError{Key: key}
	case !utf8.ValidString(key):
		return &state.InvalidCommandError{Field: "key", Reason: "is not valid UTF-8"}
	}
	return nil
}

func checkIdentity(name string) error {
	invalid := func(reason string) error { return &state.InvalidCommandError{Field: "identity name", Reason: reason} }
	switch {
	case strings.Trim(name, "|") == "":
		return invalid("is empty")
	case !strings.HasSuffix(name, "|"):
		return invalid(`does not end with "|"`)
	case len(name) > identityBytesMax:
		return invalid(fmt.Sprintf("is longer than %d bytes", identityBytesMax))
	case !utf8.ValidString(name):
		return invalid("is not valid UTF-8")
	}
	return nil
}
