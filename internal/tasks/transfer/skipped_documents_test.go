package transfer

import (
	"strconv"
	"testing"

	"github.com/rookerydb/rookery/internal/base/fault"
)

func TestSkippedDocuments_RefusesToGuessBeyondTheLimit(t *testing.T) {
	var s skippedDocuments
	for i := range skippedDocumentsMax {
		s.add(strconv.Itoa(i))
	}
	s.add("0")
	if ok, err := s.contains("next"); ok || err != nil {
		t.Errorf("at the limit, contains = %v, %v, want false", ok, err)
	}
	s.add("next")
	if _, err := s.contains("next"); fault.Of(err) != fault.TooLarge {
		t.Errorf("beyond the limit, contains returned %v, want a limit error", err)
	}
}
