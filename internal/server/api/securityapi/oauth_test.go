package securityapi_test

import (
	"context"
	"errors"
	"fmt"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
)

func TestOAuth_ServesStandardClient(t *testing.T) {
	t.Parallel()
	n := apitest.StartSecured(t)
	server := httptest.NewTLSServer(n.Handler)
	defer server.Close()
	ctx := context.WithValue(t.Context(), oauth2.HTTPClient, server.Client())
	for _, style := range []oauth2.AuthStyle{oauth2.AuthStyleInParams, oauth2.AuthStyleInHeader} {
		id, key := n.CreateAPIKey(apitest.ReaderGrant)
		account := fmt.Sprint(n.Want(200, "GET", apitest.APIKeysPath, "").Get(t, "Results", 0, "Account"))
		valid := clientcredentials.Config{ClientID: account, ClientSecret: key, TokenURL: server.URL + "/oauth/token", AuthStyle: style}
		token, err := valid.Token(ctx)
		if err != nil || time.Until(token.Expiry).Round(10*time.Minute) != 30*time.Minute {
			t.Fatalf("Token = %v, %v, want one for 30 minutes", token, err)
		}
		client := n.NewRemoteClient(t).WithToken(token.AccessToken)
		client.Want(200, "GET", "/databases/db1/stats", "")
		client.Want(403, "PUT", apitest.DocsPath+"?id=a", "{}")
		wantRefusal := func(code string, change func(*clientcredentials.Config)) {
			t.Helper()
			config := valid
			change(&config)
			_, err := config.Token(ctx)
			if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); !ok || refusal.ErrorCode != code {
				t.Errorf("Token = %v, want %s", err, code)
			}
		}
		wantRefusal("invalid_client", func(c *clientcredentials.Config) { c.ClientID += "x" })
		wantRefusal("invalid_scope", func(c *clientcredentials.Config) { c.Scopes = []string{"admin"} })
		wantRefusal("invalid_request", func(c *clientcredentials.Config) { c.TokenURL = n.URL + "/oauth/token" })
		n.Want(204, "DELETE", apitest.APIKeysPath+"?id="+id, "")
		wantRefusal("invalid_client", func(*clientcredentials.Config) {})
		client.Want(403, "GET", "/databases/db1/stats", "")
	}
}

func TestOAuth_RespondsAsDescribed(t *testing.T) {
	t.Parallel()
	n := apitest.StartSecured(t)
	_, key := n.CreateAPIKey(apitest.ReaderGrant)
	account := fmt.Sprint(n.Want(200, "GET", apitest.APIKeysPath, "").Get(t, "Results", 0, "Account"))
	client := n.NewRemoteClient(t, "Content-Type", "application/x-www-form-urlencoded")
	form := url.Values{"grant_type": {"client_credentials"}, "client_id": {account}, "client_secret": {key}}
	client.Want(200, "POST", "/oauth/token", form.Encode()).WantField(t, "Bearer", "token_type")
	form.Set("grant_type", "password")
	client.Want(400, "POST", "/oauth/token", form.Encode()).WantField(t, "unsupported_grant_type", "error")
}

func TestOAuth_TokenEndsWithItsKey(t *testing.T) {
	t.Parallel()
	n := apitest.StartSecured(t)
	server := httptest.NewTLSServer(n.Handler)
	defer server.Close()
	notAfter := time.Now().Add(10 * time.Minute).UTC()
	spec := fmt.Sprintf(`{"Account":"job","Name":"short","SecurityClearance":"Operator","NotAfter":%q}`, notAfter.Format(time.RFC3339))
	key := fmt.Sprint(n.Want(201, "POST", apitest.APIKeysPath, spec).Get(t, "Key"))
	config := clientcredentials.Config{ClientID: "job", ClientSecret: key, TokenURL: server.URL + "/oauth/token"}
	token, err := config.Token(context.WithValue(t.Context(), oauth2.HTTPClient, server.Client()))
	if err != nil || token.Expiry.Sub(notAfter).Round(5*time.Minute) != 0 {
		t.Errorf("Token = %v, %v, want one that expires at %v", token, err, notAfter)
	}
}
