package securityapi_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security/sso/ssotest"
)

const mappingsPath = "/admin/sso/mappings"

var writerClaims = ssotest.Claims{"groups": []string{"staff", "writers"}}

func TestSSO_RefusesInvalidTokens(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.StartSecured(t)
	p := n.StartProvider()
	n.NewRemoteClient(t).WithToken(p.Token(writerClaims)).Want(201, "PUT", apitest.DocsPath+"?id=a", "{}")
	with := func(name string, value any) string { return p.Token(ssotest.Claims{"groups": "writers", name: value}) }
	valid, other := strings.Split(p.Token(writerClaims), "."), strings.Split(with("groups", "guests"), ".")
	for name, token := range map[string]string{
		"issuer": with("iss", p.URL+"/other"), "audience": with("aud", "other"), "empty audience": with("aud", ""),
		"expired": with("exp", time.Now().Unix()-1), "no expiry": with("exp", nil), "early": with("nbf", time.Now().Unix()+900),
		"no subject": with("sub", ""), "logout token": with("events", ssotest.Claims{}), "unmapped": with("groups", "Writers"),
		"too long":  with("pad", strings.Repeat("x", 32<<10)),
		"signature": valid[0] + "." + valid[1] + "." + other[2],
		"HS256":     p.SymmetricToken(writerClaims),
		"none":      base64.RawURLEncoding.EncodeToString([]byte(`{"alg":"none"}`)) + "." + valid[1] + ".",
	} {
		if resp := n.NewRemoteClient(t).WithToken(token).Do("GET", "/certificates/whoami", ""); resp.Status != 403 || !strings.Contains(resp.Body, "[sso-") {
			t.Errorf("%s: got %d %s, want a refusal", name, resp.Status, resp.Body)
		}
	}
}

func TestSSO_FollowsKeyRotationAndSurvivesOutage(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.StartSecured(t)
	p, c := n.StartProvider(), n.NewRemoteClient(t)
	old := c.WithToken(p.Token(writerClaims))
	old.Want(200, "GET", "/certificates/whoami", "").WantField(t, "ada@example.com", "Name")
	p.RotateKey()
	c.WithToken(p.Token(writerClaims)).Want(200, "GET", "/databases", "")
	old.Want(403, "GET", "/databases", "")
	p.Close()
	old.Want(503, "GET", "/databases", "")
	c.WithToken(p.Token(ssotest.Claims{"groups": "writers"})).Want(200, "GET", "/databases", "")
	c.Cert = n.RegisterCertificate(0, "Operator", "")
	c.Want(200, "GET", "/admin/sso", "")
}

func TestSSO_KeepsKeysWhenConfiguredAgain(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.StartSecured(t)
	p := n.StartProvider()
	c := n.NewRemoteClient(t).WithToken(p.Token(writerClaims))
	c.Want(200, "GET", "/databases", "")
	n.Want(204, "PUT", "/admin/sso", fmt.Sprintf(`{"Issuer":%q,"ClientId":"other"}`, p.URL))
	c.Want(403, "GET", "/databases", "")
	n.Want(204, "PUT", "/admin/sso", fmt.Sprintf(`{"Issuer":%q,"ClientId":%q}`, p.URL, ssotest.ClientID))
	p.Close()
	c.Want(200, "GET", "/databases", "")
}

func TestSSO_CombinesMappingsAndLimitsOperators(t *testing.T) {
	t.Parallel()
	n := apitest.StartSecured(t)
	p, c := n.StartProvider(), n.NewRemoteClient(t)
	mapping := func(claim, value, clearance string) string {
		return fmt.Sprintf(`{"Claim":%q,"Value":%q,"SecurityClearance":%q}`, claim, value, clearance)
	}
	n.Want(204, "PUT", mappingsPath, mapping("realm.roles", "ops", "Operator"))
	n.Want(204, "PUT", mappingsPath, mapping("email", "root@example.com", "ClusterAdmin"))
	n.Want(200, "GET", mappingsPath, "").WantField(t, "email", "Results", 0, "Claim")
	n.Want(200, "GET", "/admin/sso", "").WantField(t, p.URL, "Issuer")
	n.Want(200, "GET", "/sso", "").WantField(t, ssotest.ClientID, "DeviceClientId")
	c.WithToken(p.Token(ssotest.Claims{"email": "root@example.com"})).Want(200, "GET", "/admin/join-tokens", "")
	c.WithToken(p.Token(ssotest.Claims{"email": "root@example.com", "email_verified": false})).Want(403, "GET", "/databases", "")

	operator := c.WithToken(p.Token(ssotest.Claims{"groups": "writers", "realm": ssotest.Claims{"roles": []string{"ops"}}}))
	operator.Want(204, "PUT", mappingsPath, mapping("sub", "bob", "Operator"))
	operator.Want(403, "PUT", mappingsPath, mapping("sub", "ada", "ClusterAdmin"))
	n.Want(400, "PUT", mappingsPath, mapping("sub", "ada", "ClusterNode"))
	operator.Want(403, "PUT", mappingsPath, mapping("email", "root@example.com", "ValidUser"))
	operator.Want(403, "DELETE", mappingsPath+"?claim=email&value=root@example.com", "")
	n.Want(204, "DELETE", mappingsPath+"?claim=realm.roles&value=ops", "")
	operator.Want(200, "GET", "/certificates/whoami", "").WantField(t, "ValidUser", "SecurityClearance")
	n.Want(204, "DELETE", "/admin/sso", "")
	operator.Want(403, "GET", "/databases", "")
}

func TestSSO_SessionNeedsItsOwnSignInAndEnds(t *testing.T) {
	t.Parallel()
	n := apitest.StartSecured(t)
	p := n.StartProvider()
	browser, own := n.NewRemoteClient(t).BeginSSO()
	_, other := n.NewRemoteClient(t).BeginSSO()
	token := func(params url.Values) string {
		return p.Token(ssotest.Claims{"groups": "writers", "nonce": params.Get("nonce")})
	}
	foreignHost := n.NewRemoteClient(t)
	foreignHost.Origin = "https://other.test"
	for name, resp := range map[string]apitest.Response{
		"state":     browser.CompleteSSO(other.Get("state"), token(own)),
		"nonce":     browser.CompleteSSO(own.Get("state"), token(other)),
		"no cookie": n.NewRemoteClient(t).CompleteSSO(own.Get("state"), token(own)),
		"redirect":  foreignHost.Do("POST", "/sso/begin", ""),
	} {
		if resp.Status != 403 || resp.Header.Get("Set-Cookie") != "" {
			t.Errorf("%s: got %+v, want a refusal", name, resp)
		}
	}
	first, second := browser.SignInWith(p, "writers"), browser.SignInWith(p, "writers")
	first.Want(204, "DELETE", "/studio-session", "")
	first.Want(403, "GET", "/databases", "")
	second.Want(200, "GET", "/databases", "")
	n.AdvanceClock(time.Hour)
	second.Want(403, "GET", "/databases", "")
}

func TestSSO_StreamEndsWithItsToken(t *testing.T) {
	tiertest.Medium(t)
	t.Parallel()
	n := apitest.StartSecured(t)
	token := n.StartProvider().Token(writerClaims)
	server := httptest.NewUnstartedServer(n.Handler)
	server.Config.ConnContext = func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, web.ConnKey{}, c) }
	server.StartTLS()
	defer server.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	options := &websocket.DialOptions{HTTPClient: server.Client(), Subprotocols: []string{"rookery.bearer", token}}
	conn, _, err := websocket.Dial(ctx, server.URL+"/databases/db1/changes", options) //nolint:bodyclose // The library owns the body.
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.CloseNow() }()
	n.AdvanceClock(time.Hour)
	for err == nil {
		_, _, err = conn.Read(ctx)
	}
	if ctx.Err() != nil {
		t.Error("the stream outlives its token")
	}
}
