package monitorapi

import (
	"slices"
	"testing"

	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/monitor/withhold"
)

func TestFilterPackageFile_KeepsOnlyListedProperties(t *testing.T) {
	const body = `{"Results":[{"Id":1,"Unknown":2,"State":{"Result":{"patients/1":3}}}]}`
	for encrypted, result := range map[bool]string{false: `{"patients/1":3}`, true: `"` + withhold.Placeholder + `"`} {
		got, err := filterPackageFile("operations.json", []byte(body), withhold.For(&state.Database{Encrypted: encrypted}))
		if want := `{"Results":[{"Id":1,"State":{"Result":` + result + `}}]}`; string(got) != want {
			t.Errorf("got %s and %v, want %s", got, err, want)
		}
	}
	for _, file := range slices.Concat(nodeDebugFiles, databaseDebugFiles) {
		if _, err := filterPackageFile(file.name, []byte(`{}`), withhold.Policy{}); err != nil {
			t.Error(err)
		}
	}
}
