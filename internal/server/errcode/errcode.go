package errcode

import (
	"errors"
	"fmt"
	"slices"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// Descriptor describes one error code. It is a row of the table in docs/operate/security.md. Cause
// explains the error in full sentences, for that table. Fix is an instruction that starts in lower
// case and has no period, because it is also a part of the error message.
type Descriptor struct {
	Code       string // must never change, because users search for it
	Kind       fault.Kind
	Cause, Fix string
}

// All returns the descriptors of all error codes.
func All() []*Descriptor {
	return slices.Concat(connectionCodes, credentialCodes, serverCertificateCodes, apiKeyCodes, ssoCodes, secretCodes, joinCodes, nodeCodes)
}

// ByCode returns the descriptor with the given code, or nil if there is none.
func ByCode(code string) *Descriptor {
	for _, d := range All() {
		if d.Code == code {
			return d
		}
	}
	return nil
}

// Of returns the descriptor of the *Error in err's chain, or nil if there is none.
func Of(err error) *Descriptor {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Descriptor
	}
	return nil
}

// Errorf returns an *Error with d's code. The formatted text should say what happened; the error's
// message appends the fix and the code.
func (d *Descriptor) Errorf(format string, args ...any) error {
	return &Error{Descriptor: d, What: fmt.Sprintf(format, args...)}
}

// Error is an error with a code from the catalog.
type Error struct {
	Descriptor *Descriptor
	// What is the message without the fix and the code.
	What string
}

func (e *Error) Kind() fault.Kind { return e.Descriptor.Kind }

func (e *Error) Error() string {
	return e.What + ": " + e.Descriptor.Fix + " [" + e.Descriptor.Code + "]"
}
