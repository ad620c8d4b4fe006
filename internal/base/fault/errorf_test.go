package fault_test

import (
	"errors"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
)

func TestErrorf_SetsKindAndWraps(t *testing.T) {
	err := fault.Errorf(fault.Invalid, "put %q: %w", "users/1", conflictError{})
	if got, want := err.Error(), `put "users/1": conflict`; got != want {
		t.Errorf("Error() = %q, want %q", got, want)
	}
	if got := fault.Of(err); got != fault.Invalid {
		t.Errorf("got kind %v, want %v", got, fault.Invalid)
	}
	if !errors.Is(err, conflictError{}) {
		t.Errorf("%v does not wrap its operand", err)
	}
}
