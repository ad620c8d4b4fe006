package node_test

import (
	"archive/zip"
	"io/fs"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func TestClusterPackage_CoversSecuredCluster(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	const path = "/admin/debug/cluster-info-package"
	n := nodetest.Start(t, t.TempDir())
	n.AddNodes(1)
	operator := n.Register(nodetest.ForeignCertificate(t, time.Now().Add(-time.Minute)), access.Grant{Clearance: access.Operator})
	body := strings.NewReader(n.WantStatus(operator, http.StatusOK, "GET", path, ""))
	archive, err := zip.NewReader(body, body.Size())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := fs.Stat(archive, "nodes/B/settings.json"); err != nil {
		t.Error(err)
	}
	for _, file := range archive.File {
		data, _ := fs.ReadFile(archive, file.Name)
		if text := string(data); strings.HasPrefix(text, "error:") || strings.Contains(text, "PRIVATE KEY") {
			t.Errorf("%s = %.200s", file.Name, text)
		}
	}
}
