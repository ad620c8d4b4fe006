package taskapi_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/taskapi"
	"github.com/rookerydb/rookery/internal/server/api/web"
)

func TestMain(m *testing.M) {
	os.Exit(apitest.Main(m, taskapi.Routes(new(web.Env))))
}
