package api_test

import (
	"testing"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestCORS_AllowsListedOriginsWithTokensOnly(t *testing.T) {
	t.Parallel()
	const allowed, path = "https://app.test", apitest.DocsPath + "?id=a"
	n := apitest.StartWith(t, memfs.New(), api.New, "--ServerUrl=https://127.0.0.1:0;http://127.0.0.1:0",
		"--Security.UnsecuredAccessAllowed=Local", "--Http.AllowedOrigins=https://App.test:443/")
	_, key := n.CreateAPIKey(apitest.OperatorGrant)
	token := n.NewRemoteClient(t).Token(key)
	for origin, status := range map[string]int{allowed: 201, allowed + ":444": 403, allowed + ".other.test": 403, "null": 403} {
		page := n.NewRemoteClient(t, "Origin", origin, "Sec-Fetch-Site", "cross-site")
		preflight := page.WithHeaders("Access-Control-Request-Method", "PUT", "Access-Control-Request-Headers", "authorization")
		for _, resp := range []apitest.Response{preflight.Do("OPTIONS", path, ""), page.WithToken(token).Want(status, "PUT", path, "{}")} {
			isAllowed := resp.Header.Get("Access-Control-Allow-Origin") != ""
			if isAllowed != (origin == allowed) || resp.Header.Get("Access-Control-Allow-Credentials") != "" {
				t.Errorf("%s gets the headers %v", origin, resp.Header)
			}
		}
		page.Cert = n.RegisterCertificate(0, "Operator", "")
		page.Want(403, "PUT", path, "{}")
		if got := page.Do("GET", path, "").Header.Get("Access-Control-Allow-Origin"); got != "" {
			t.Errorf("%s can read with the browser's certificate", got)
		}
		page.WithToken("").Want(403, "PUT", path, "{}")
	}
}
