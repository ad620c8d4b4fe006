package unique

import (
	"fmt"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
)

// ViolationError reports a write that a unique constraint forbids. It never holds the value, because
// errors reach logs.
type ViolationError struct {
	Constraint Definition
	ID         string // the rejected document
	OtherID    string // the document that has the value; empty if ID has more than KeysMax keys
}

// Kind returns fault.Conflict for a duplicate, and fault.Invalid for too many keys.
func (e *ViolationError) Kind() fault.Kind {
	if e.OtherID == "" {
		return fault.Invalid
	}
	return fault.Conflict
}

func (e *ViolationError) Error() string {
	fields := strings.Join(e.Constraint.Fields, " and ")
	if e.OtherID == "" {
		return fmt.Sprintf("document %q has more than %d values of %s, the limit for unique constraint %q: shorten its arrays",
			e.ID, KeysMax, fields, e.Constraint.Name)
	}
	return fmt.Sprintf("document %q violates unique constraint %q: document %q has the same %s",
		e.ID, e.Constraint.Name, e.OtherID, fields)
}

func corruptf(format string, args ...any) error {
	return fault.Errorf(fault.Corrupt, "unique index: "+format, args...)
}
