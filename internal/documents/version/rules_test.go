package version

import "testing"

func TestRules_HaveNoEmptyCell(t *testing.T) {
	for source, r := range rules {
		if r.schema == 0 || r.archived == 0 || r.rank == 0 || r.time == 0 || r.revision == 0 {
			t.Errorf("source %d has an empty cell: %+v", source, r)
		}
	}
}
