package clusterapi_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/clusterapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// TestMain also fails if one of the package's routes never responded successfully to a test. The
// route in the last argument is exempt from that check.
func TestMain(m *testing.M) {
	os.Exit(apitest.Main(m, clusterapi.Routes(new(web.Env), nil), "POST /admin/operations/kill"))
}
