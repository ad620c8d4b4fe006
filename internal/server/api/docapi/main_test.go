package docapi_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/docapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

func TestMain(m *testing.M) {
	os.Exit(apitest.Main(m, docapi.Routes(new(web.Env)), "GET /databases/{db}/changes"))
}
