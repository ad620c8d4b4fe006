package mistake

import (
	"errors"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Mistake is one row of the table.
type Mistake struct {
	Code       string // never changes: people search for it
	Kind       fault.Kind
	Cause, Fix string
}

// All returns the table.
func All() []*Mistake {
	return slices.Concat(ofConnections, ofCredentials, ofPublic, ofKeys, ofSecrets, ofJoining, ofNodes)
}

// ByCode returns the mistake with a code; nil if there is none.
func ByCode(code string) *Mistake {
	for _, m := range All() {
		if m.Code == code {
			return m
		}
	}
	return nil
}

// Of returns the mistake that err is an occurrence of; nil if it is none.
func Of(err error) *Mistake {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Mistake
	}
	return nil
}

// Errorf returns an occurrence of m. The text says what happened; the fix and the code are added.
func (m *Mistake) Errorf(format string, args ...any) error {
	return &Error{Mistake: m, What: fmt.Sprintf(format, args...)}
}

// Error is an occurrence of a mistake.
type Error struct {
	Mistake *Mistake
	What    string
}

// Kind implements the fault package's contract.
func (e *Error) Kind() fault.Kind { return e.Mistake.Kind }

func (e *Error) Error() string { return e.What + ": " + e.Mistake.Fix + " [" + e.Mistake.Code + "]" }
