package api_test

import (
	"os"
	"testing"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestMain(m *testing.M) {
	os.Exit(apitest.Main(m, api.OwnRoutes()))
}
