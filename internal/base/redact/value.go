package redact

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
)

// Mask is the placeholder that is printed instead of a secret.
const Mask = "***"

// A Source looks up secrets by name. The server's secret store is a Source.
type Source interface {
	// Secret returns the current value of the named secret. If there is none, the error has the
	// kind fault.NotFound.
	Secret(name string) (Value, error)
}

// Value is a secret that prints as Mask in fmt, slog and JSON. The zero value is the empty secret.
type Value struct {
	// reveal is a function rather than a string, because fmt does not call the methods of a Value
	// in an unexported field, and would print the string by reflection.
	reveal func() string
}

// New returns a Value that holds secret.
func New(secret string) Value { return Value{func() string { return secret }} }

// Reveal returns the secret. A library that receives the secret may quote it in its errors, so do
// not pass those errors on unchecked.
func (v Value) Reveal() string {
	if v.reveal == nil {
		return ""
	}
	return v.reveal()
}

func (Value) String() string { return Mask }

// Format prints Mask for every verb.
func (Value) Format(state fmt.State, _ rune) { _, _ = io.WriteString(state, Mask) }

// LogValue returns Mask, so that slog does not log the secret.
func (Value) LogValue() slog.Value { return slog.StringValue(Mask) }

// MarshalText returns Mask. Package encoding/json uses this method too.
func (Value) MarshalText() ([]byte, error) { return []byte(Mask), nil }

// UnmarshalText sets the secret to text. It rejects Mask, so that a record that is read and then
// written back cannot overwrite its secret with the placeholder.
func (v *Value) UnmarshalText(text []byte) error {
	if string(text) == Mask {
		return errors.New("the value " + Mask + " is only a placeholder for a secret: send the secret itself")
	}
	*v = New(string(text))
	return nil
}
