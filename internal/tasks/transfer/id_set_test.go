package transfer

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
)

func TestIDSet_RefusesToGuessBeyondTheLimit(t *testing.T) {
	s := idSet{count: idSetMax - 1}
	s.add("last")
	s.add("LAST")
	if ok, err := s.contains("next"); ok || err != nil {
		t.Errorf("at the limit, contains = %v, %v, want false", ok, err)
	}
	s.add("next")
	if _, err := s.contains("next"); fault.Of(err) != fault.TooLarge {
		t.Errorf("beyond the limit, contains returned %v, want a limit error", err)
	}
}
