package docstore_test

import (
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
)

// Earlier releases stored time spans that are now rejected as malformed, such as one with negative
// hours or one that overflows. A configuration with such an age must still load.
func TestParseRevisionPolicies_LoadsStoredAges(t *testing.T) {
	for age, want := range map[string]time.Duration{"1.-5:00:00": 19 * time.Hour, "213503.23:34:35": timespan.Max} {
		policy := `{"MinimumRevisionAgeToKeep":"` + age + `"}`
		policies, err := docpolicy.ParseRevisionConfig([]byte(`{"Default":` + policy + `}`))
		if err != nil || policies.Default.KeepAge != want {
			t.Errorf("%s: got %+v, %v, want an age of %v", age, policies, err, want)
		}
		conflicts, err := docpolicy.ParseConflictRevisions([]byte(policy))
		if err != nil || conflicts.KeepAge != want {
			t.Errorf("%s for conflicts: got %+v, %v, want an age of %v", age, conflicts, err, want)
		}
	}
}
