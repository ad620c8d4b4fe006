package queryapi_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/queryapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

// TestMain passes this package's routes to apitest.Main, which fails a full run if the tests never
// got a successful response from one of them. These copies of the routes serve no requests, so
// their Env can be empty.
func TestMain(m *testing.M) {
	os.Exit(apitest.Main(m, queryapi.Routes(new(web.Env))))
}
