package apitest

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/server/security/sso/ssotest"
)

// StartProvider starts an identity provider for n, and lets the group "writers" write to db1.
func (n *Node) StartProvider() *ssotest.Provider {
	p := ssotest.Start(n.T)
	n.Want(http.StatusNoContent, "PUT", "/admin/sso", fmt.Sprintf(`{"Issuer":%q,"ClientId":%q}`, p.URL, ssotest.ClientID))
	n.Want(http.StatusNoContent, "PUT", "/admin/sso/mappings",
		`{"Claim":"groups","Value":"writers","SecurityClearance":"ValidUser","Permissions":{"db1":"ReadWrite"}}`)
	return p
}

// BeginSSO starts a sign-in. It returns a client with the sign-in's cookie, and the parameters for the provider.
func (c RemoteClient) BeginSSO() (RemoteClient, url.Values) {
	c.t.Helper()
	c = c.WithHeaders("Sec-Fetch-Site", "same-origin")
	resp := c.Want(http.StatusOK, "POST", "/sso/begin", "")
	address, err := url.Parse(fmt.Sprint(resp.Get(c.t, "Url")))
	if err != nil {
		c.t.Fatal(err)
	}
	return c.withCookieOf(resp), address.Query()
}

// CompleteSSO ends a sign-in, in which the provider issues the given token.
func (c RemoteClient) CompleteSSO(state, token string) Response {
	c.t.Helper()
	return c.Do("POST", "/sso/complete", completionBody(state, token))
}

func completionBody(state, token string) string {
	return `{"Query":"state=` + state + "&code=" + token + `"}`
}

// SignInWith returns a client with a session for a member of the group.
func (c RemoteClient) SignInWith(p *ssotest.Provider, group string) RemoteClient {
	c.t.Helper()
	c, params := c.BeginSSO()
	token := p.Token(ssotest.Claims{"groups": group, "nonce": params.Get("nonce")})
	return c.withCookieOf(c.Want(http.StatusNoContent, "POST", "/sso/complete", completionBody(params.Get("state"), token)))
}

func (c RemoteClient) withCookieOf(resp Response) RemoteClient {
	cookie, _, _ := strings.Cut(resp.Header.Get("Set-Cookie"), ";")
	return c.WithHeaders("Cookie", cookie)
}

func (c RemoteClient) setHeaders(req *http.Request) {
	for pair := range slices.Chunk(c.Headers, 2) {
		req.Header.Set(pair[0], pair[1])
	}
}
