package demo

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/clitest"
)

// The guides start from the demo's database, and expect that their first query has no index yet.
func TestRunExamples_LeavesNoAutoIndexes(t *testing.T) {
	t.Parallel()
	base := strings.TrimSuffix(clitest.StartSample(t), "/shop")
	if err := runExamples(t.Context(), io.Discard, base); err != nil {
		t.Fatal(err)
	}
	got, err := cli.Call(t.Context(), http.MethodGet, base+"/databases/"+demoDatabase+"/indexes?namesOnly=true", "")
	if err != nil || string(got) != `{"Results":["Orders/ByCompanyName","Orders/SumByCompany","Products/Search"]}` {
		t.Errorf("index names = %s, %v, want only the three indexes of the sample data", got, err)
	}
}
