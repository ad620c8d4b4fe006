package monitorapi_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/monitorapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

func TestMain(m *testing.M) {
	os.Exit(apitest.Main(m, monitorapi.Routes(new(web.Env), monitorapi.Options{})))
}
