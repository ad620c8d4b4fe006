package clusterapi_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/clusterapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

func TestMain(m *testing.M) {
	os.Exit(apitest.Main(m, clusterapi.Routes(new(web.Env), nil), "POST /admin/operations/kill"))
}
