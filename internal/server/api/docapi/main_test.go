package docapi_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/docapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// TestMain also fails if one of the package's routes never responded successfully to a test. The
// route in the last argument is exempt, because its tests open their WebSockets without apitest,
// which does the counting.
func TestMain(m *testing.M) {
	os.Exit(apitest.Main(m, docapi.Routes(new(web.Env)), "GET /databases/{db}/changes"))
}
