package securityapi_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/securityapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

func TestMain(m *testing.M) {
	os.Exit(apitest.Main(m, securityapi.Routes(new(web.Env))))
}
