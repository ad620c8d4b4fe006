package hidden

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
)

// Mask is what stands for a secret.
const Mask = "***"

// Source has secrets by name. The server's secret store is one.
type Source interface {
	// Secret returns the current value. A name that has none gives an error of the kind fault.NotFound.
	Secret(name string) (Value, error)
}

// Value is a secret that prints as Mask in fmt, slog and JSON. The zero value is the empty secret.
type Value struct {
	// A function, because fmt calls no methods of a Value in an unexported field, and prints what it finds there.
	reveal func() string
}

// New hides a secret.
func New(secret string) Value { return Value{func() string { return secret }} }

// Reveal returns the secret. Errors of libraries that get it may quote it: do not pass those on unchecked.
func (v Value) Reveal() string {
	if v.reveal == nil {
		return ""
	}
	return v.reveal()
}

func (Value) String() string { return Mask }

// Format implements fmt.Formatter, for all verbs.
func (Value) Format(to fmt.State, _ rune) { _, _ = io.WriteString(to, Mask) }

// LogValue implements slog.LogValuer.
func (Value) LogValue() slog.Value { return slog.StringValue(Mask) }

// MarshalText implements encoding.TextMarshaler, which JSON uses too.
func (Value) MarshalText() ([]byte, error) { return []byte(Mask), nil }

// UnmarshalText implements encoding.TextUnmarshaler. It refuses Mask, so that a record which was read and sent back does not lose its secret.
func (v *Value) UnmarshalText(text []byte) error {
	if string(text) == Mask {
		return errors.New("the value " + Mask + " only stands for a secret: send the secret itself")
	}
	*v = New(string(text))
	return nil
}
