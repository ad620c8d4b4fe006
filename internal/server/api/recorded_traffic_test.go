package api_test

import (
	"bufio"
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

// TestTraffic checks the traffic recorded by test/e2e against the OpenAPI document. "make e2e" runs
// it after the tests with the official clients.
func TestTraffic(t *testing.T) {
	t.Parallel()
	dir := os.Getenv("ROOKERY_TRAFFIC")
	if dir == "" {
		t.Skip("ROOKERY_TRAFFIC is not set")
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.ndjson"))
	if err != nil || len(files) == 0 {
		t.Fatalf("there is no recorded traffic in %s: %v", dir, err)
	}
	c, err := apitest.NewContract()
	if err != nil {
		t.Fatal(err)
	}
	reported, count := map[string]bool{}, 0
	for _, name := range files {
		f, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		lines := bufio.NewScanner(f)
		lines.Buffer(nil, 64<<20)
		for lines.Scan() {
			var roundTrip apitest.RoundTrip
			if err := json.Unmarshal(lines.Bytes(), &roundTrip); err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			if roundTrip.Method == "Put" { // The server accepts this spelling of the Node.js client.
				roundTrip.Method = http.MethodPut
			}
			count++
			for _, problem := range c.Check(&roundTrip) {
				key := apitest.FindRoute(roundTrip.Method, strings.SplitN(roundTrip.Target, "?", 2)[0]) + problem
				if !reported[key] {
					t.Errorf("%s %s: %d: %s", roundTrip.Method, roundTrip.Target, roundTrip.Status, problem)
				}
				reported[key] = true
			}
		}
		if err := lines.Err(); err != nil {
			t.Error(err)
		}
		_ = f.Close()
	}
	t.Logf("checked %d round trips, covering %d of %d routes", count, c.SucceededCount(), len(api.Routes()))
}
