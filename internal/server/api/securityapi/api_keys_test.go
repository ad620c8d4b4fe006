package securityapi_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/errcode"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/login"
)

// forgeKey returns a well-formed key that has the given ID but a different secret.
func forgeKey(id string) string {
	key := login.NewKey()
	key.ID, _ = login.ParseID(id)
	return key.Text()
}

// The subtests share one node, because the first start of a secured node is slow.
func TestAPIKeys_AuthenticateOnSecuredNode(t *testing.T) {
	t.Parallel()
	n := apitest.StartSecured(t)
	for name, test := range map[string]func(*testing.T, *apitest.Node){
		"life cycle": testKeyLifeCycle, "expiry": testKeyExpiry, "uniform rejection": testUniformRejection, "no privilege escalation": testNoPrivilegeEscalation,
		"sessions": testStudioSessions, "plain HTTP": testKeysRequireTLS, "throttling": testFailuresAreThrottled, "streams": testRevocationEndsStreams,
	} {
		t.Run(name, func(t *testing.T) {
			outer := n.T
			defer func() { n.T = outer }()
			n.T = t
			n.ClockOffset.Store(0)
			test(t, n)
		})
	}
}

// testKeyLifeCycle creates, uses, edits and revokes a key.
func testKeyLifeCycle(t *testing.T, n *apitest.Node) { //nolint:thelper // this function is the body of a test
	id, key := n.CreateAPIKey(`"Name":"old",` + apitest.ReaderGrant)
	_, second := n.CreateAPIKey(`"Name":"new",` + apitest.ReaderGrant)
	lastUsed := func() any {
		list := n.Want(200, "GET", apitest.APIKeysPath, "")
		// A key has the form "rk1-<ID>-<secret>-<checksum>".
		if strings.Contains(list.Body, strings.Split(key, "-")[2]) {
			t.Error("the list of API keys contains a key's secret")
		}
		all := list.Get(t, "Results").([]any)
		return all[slices.IndexFunc(all, func(k any) bool { return k.(map[string]any)["Id"] == id })].(map[string]any)["LastUsed"]
	}
	if got := lastUsed(); got != nil {
		t.Errorf("LastUsed of a new key = %v, want null", got)
	}
	client := n.NewRemoteClient(t)
	app, other := client.WithToken(client.Token(key)), client.WithToken(client.Token(second))
	whoami := app.Want(200, "GET", apitest.WhoAmIPath, "")
	whoami.WantField(t, "shop/old", "Name")
	whoami.WantField(t, "key", "Via")
	app.WantRefused("Authorization", errcode.NotPermitted, "PUT", apitest.DocsPath+"?id=a", "{}")
	n.Want(204, "POST", apitest.APIKeysPath+"/edit", `{"Id":"`+id+`","SecurityClearance":"ValidUser","Permissions":{"db1":"ReadWrite"}}`)
	app.Want(201, "PUT", apitest.DocsPath+"?id=a", "{}")

	isUseRecorded := func() bool {
		if err := n.Server.Security().PublishKeyUse(t.Context()); err != nil {
			t.Fatal(err)
		}
		uses := n.Server.Cluster().State().Security("api-key-use")
		return uses != nil && uses.Records[id].Value != nil
	}
	if lastUsed() == nil || !isUseRecorded() {
		t.Error("after the key was used, want LastUsed set and a record of the use in the cluster state")
	}
	if record := string(n.Server.Cluster().State().Security("api-key").Records[id].Value); strings.Contains(record, strings.Split(key, "-")[2]) {
		t.Error("the cluster state contains the key's secret")
	}
	n.Want(204, "DELETE", apitest.APIKeysPath+"?id="+id, "")
	app.WantUnauthenticated(errcode.BearerRefused)
	client.WantLoginFailure(errcode.KeyRefused, key)
	other.Want(200, "GET", apitest.DocsPath+"?id=a", "")
	if isUseRecorded() {
		t.Error("the record of the key's use remains after the key was deleted")
	}
}

// testKeyExpiry uses a key that expires after 45 minutes. A bearer token lasts 30 minutes, so the
// first token expires before the key, and the second token, issued at minute 25, ends with the key.
// Finally, a login message that was encrypted with a day-old login key gets status 421 and the
// node's current login key.
func testKeyExpiry(t *testing.T, n *apitest.Node) { //nolint:thelper // this function is the body of a test
	_, key := n.CreateAPIKey(apitest.ReaderGrant + `,"NotAfter":"` + time.Now().Add(45*time.Minute).Format(time.RFC3339) + `"`)
	client := n.NewRemoteClient(t)
	first := client.WithToken(client.Token(key))
	n.AdvanceClock(25 * time.Minute)
	second := client.WithToken(client.Token(key))
	first.Want(200, "GET", apitest.WhoAmIPath, "")
	n.AdvanceClock(5 * time.Minute)
	first.WantUnauthenticated(errcode.BearerExpired)
	second.Want(200, "GET", apitest.WhoAmIPath, "")
	n.AdvanceClock(16 * time.Minute)
	second.WantUnauthenticated(errcode.KeyExpired)
	client.WantLoginFailure(errcode.KeyExpired, key)
	// Only a caller with the real key learns that it has expired.
	client.WantLoginFailure(errcode.KeyRefused, forgeKey(strings.Split(key, "-")[1]))

	path, body, _ := client.LoginRequest(key)
	n.AdvanceClock(24 * time.Hour)
	client.Want(421, "POST", path, body).WantField(t, client.Want(200, "GET", apitest.LoginKeyPath, "").Get(t, "PublicKey"), "PublicKey")
}

// testUniformRejection checks that a rejection does not reveal its cause: a replayed login, a wrong
// secret, an unknown key and a malformed message all get the same response. It then checks the
// errors for invalid tokens, and for a login through another origin.
func testUniformRejection(t *testing.T, n *apitest.Node) { //nolint:thelper // this function is the body of a test
	id, key := n.CreateAPIKey(apitest.ReaderGrant)
	client := n.NewRemoteClient(t)
	path, body, extractToken := client.LoginRequest(key)
	token := extractToken([]byte(client.Want(200, "POST", path, body).Body))
	replayed := client.WantRefused("Authentication", errcode.KeyRefused, "POST", path, body)
	for _, resp := range []apitest.Response{
		client.WantLoginFailure(errcode.KeyRefused, forgeKey(id)),
		client.WantLoginFailure(errcode.KeyRefused, login.NewKey().Text()), client.Want(403, "POST", path, "short"),
	} {
		if resp.Body != replayed.Body {
			t.Errorf("rejections differ, want identical responses:\n%s\n%s", resp.Body, replayed.Body)
		}
	}
	client = n.NewRemoteClient(t)
	keyID, _ := login.ParseID(id)
	for _, invalid := range []string{"", token[1:], login.NewToken(login.Bearer, keyID, time.Now().Add(time.Hour), nil).Text()} {
		client.WithToken(invalid).WantUnauthenticated(errcode.BearerRefused)
	}
	client.WithToken(key).WantUnauthenticated(errcode.KeyAsToken)
	client.WithToken("bad").Want(200, "GET", "/build/version", "")
	client.Origin = "https://relay.example"
	path, body, _ = client.LoginRequest(key)
	client.WantRefused("Authorization", errcode.KeyWrongHost, "POST", path, body)
}

// testNoPrivilegeEscalation checks that an operator can neither give a key a clearance above its
// own, nor edit or delete a key that has such a clearance (403). It then checks that invalid
// requests get status 400, among them the deletion of the caller's own key, and that the error does
// not quote a whole key that was sent in place of an ID.
func testNoPrivilegeEscalation(t *testing.T, n *apitest.Node) { //nolint:thelper // this function is the body of a test
	ownID, key := n.CreateAPIKey(apitest.OperatorGrant)
	adminID, adminKey := n.CreateAPIKey(`"SecurityClearance":"ClusterAdmin"`)
	client := n.NewRemoteClient(t)
	client = client.WithToken(client.Token(key))
	client.Want(403, "POST", apitest.APIKeysPath, `{"Account":"me","SecurityClearance":"ClusterAdmin"}`)
	client.Want(403, "POST", apitest.APIKeysPath+"/edit", `{"Id":"`+ownID+`","SecurityClearance":"ClusterAdmin"}`)
	client.Want(403, "POST", apitest.APIKeysPath+"/edit", `{"Id":"`+adminID+`",`+apitest.ReaderGrant+`}`)
	client.Want(403, "DELETE", apitest.APIKeysPath+"?id="+adminID, "")
	for _, id := range []string{ownID, "", strings.Repeat("0", 32)} {
		client.Want(400, "DELETE", apitest.APIKeysPath+"?id="+id, "")
	}
	if resp := client.Want(400, "POST", apitest.APIKeysPath+"/edit", `{"Id":"`+adminKey+`",`+apitest.ReaderGrant+`}`); strings.Contains(resp.Body, adminID) {
		t.Error("the error message quotes an API key")
	}
	for _, invalid := range []string{
		`"Account":""`, `"Name":"a\nb"`, `"Key":"chosen"`, `"SecurityClearance":"ClusterNode"`, `"Permissions":{"db1":"All"}`, `"Permissions":1`,
		`"NotAfter":"soon"`, `"NotAfter":"2001-01-01T00:00:00Z"`, `"NotAfter":"0001-01-01T00:00:00Z"`, `"NotAfter":"9999-12-31T23:59:59-01:00"`,
	} {
		client.Want(400, "POST", apitest.APIKeysPath, `{"Account":"me",`+apitest.OperatorGrant+`,`+invalid+`}`)
	}
	client.Want(201, "POST", apitest.APIKeysPath, `{"Account":"me",`+apitest.OperatorGrant+`,"NotAfter":null}`).WantField(t, "me", "Name")
	client.Want(200, "GET", apitest.WhoAmIPath, "").WantField(t, "http://127.0.0.1:0", "UnsecuredUrls", 0)
}

// testStudioSessions checks the session cookie of the Studio: its attributes, that only requests
// from the server's own origin may use it, and that it ends with a sign-out or after 12 hours.
//
// A cookie must not work as a bearer token, nor a token as a cookie.
func testStudioSessions(t *testing.T, n *apitest.Node) { //nolint:thelper // this function is the body of a test
	id, key := n.CreateAPIKey(apitest.ReaderGrant)
	client := n.NewRemoteClient(t)
	studio, cookie := client.SignIn(key)
	if !cookie.Secure || !cookie.HttpOnly || cookie.SameSite != http.SameSiteStrictMode || !strings.HasPrefix(cookie.Name, "__Host-") || cookie.Path != "/" {
		t.Errorf("cookie = %s, want Secure, HttpOnly, SameSite=Strict, Path=/ and the prefix __Host-", cookie)
	}
	if whoami := studio.Want(200, "GET", apitest.WhoAmIPath, ""); whoami.Get(t, "Via") != "session" || len(whoami.Get(t, "UnsecuredUrls").([]any)) > 0 {
		t.Errorf("whoami = %s, want Via session and no unsecured URLs", whoami.Body)
	}
	studio.WithHeaders("Sec-Fetch-Site", "", "Origin", apitest.OwnOrigin).Want(200, "GET", apitest.WhoAmIPath, "")
	for _, origin := range [][2]string{{"same-site", apitest.OwnOrigin + ":1"}, {"cross-site", "https://other"}, {"", "http://node"}, {"", ""}} {
		page := studio.WithHeaders("Sec-Fetch-Site", origin[0], "Origin", origin[1])
		page.WantRefused("Authorization", errcode.NoCredentials, "GET", apitest.WhoAmIPath, "")
		if origin[1] != "" {
			page.Want(403, "POST", "/studio-session", `{"Key":"`+key+`"}`)
		}
	}
	client.WithToken(cookie.Value).WantUnauthenticated(errcode.BearerRefused)
	studio.WithHeaders("Cookie", cookie.Name+"="+client.Token(key)).WantUnauthenticated(errcode.SessionEnded)
	client.WantRefused("Authentication", errcode.KeyMalformed, "POST", "/studio-session", `{"Key":"`+key[:100]+`"}`)
	client.WantRefused("Authentication", errcode.KeyRefused, "POST", "/studio-session", `{"Key":"`+forgeKey(id)+`"}`)

	otherSession, _ := client.SignIn(key)
	if got := studio.Want(204, "DELETE", "/studio-session", "").Header.Get("Set-Cookie"); !strings.Contains(got, "Max-Age=0") {
		t.Errorf("Set-Cookie after signing out = %q, want Max-Age=0", got)
	}
	studio.WantUnauthenticated(errcode.SessionEnded)
	otherSession.Want(200, "GET", apitest.WhoAmIPath, "")
	studio.Cert = n.RegisterCertificate(0, "Operator", "")
	studio.Want(200, "GET", apitest.WhoAmIPath, "").WantField(t, "certificate", "Via")
	studio.Cert = nil
	// The server lists at most 64 signed-out sessions for one key. The first session must stay
	// ended after 70 more sign-outs have pushed it off that list.
	for range 70 {
		n.AdvanceClock(time.Second)
		other, _ := client.SignIn(key)
		other.Want(204, "DELETE", "/studio-session", "")
	}
	studio.WantUnauthenticated(errcode.SessionEnded)

	studio, _ = client.SignIn(key)
	n.AdvanceClock(11 * time.Hour)
	studio.Want(200, "GET", apitest.WhoAmIPath, "")
	n.AdvanceClock(time.Hour)
	studio.WantUnauthenticated(errcode.SessionEnded)
}

// testKeysRequireTLS checks that the node's http address, which is unsecured, accepts neither
// logins nor bearer tokens. Headers that claim that a proxy received the request over TLS make no
// difference.
func testKeysRequireTLS(t *testing.T, n *apitest.Node) { //nolint:thelper // this function is the body of a test
	_, key := n.CreateAPIKey(apitest.ReaderGrant)
	token := n.NewRemoteClient(t).Token(key)
	plain := n.NewRemoteClient(t, "X-Forwarded-Proto", "https", "Forwarded", "proto=https")
	plain.Origin = "http://node"
	plain.WithToken(token).WantRefused("Authorization", errcode.KeyOverHTTP, "GET", apitest.WhoAmIPath, "")
	plain.WantRefused("Authorization", errcode.KeyOverHTTP, "GET", apitest.LoginKeyPath, "")
	plain.WantRefused("Authorization", errcode.KeyOverHTTP, "POST", "/login?origin="+apitest.OwnOrigin, "")
	plain.Want(200, "GET", apitest.WhoAmIPath, "").WantField(t, "unsecured", "Via")
}

// testFailuresAreThrottled shows that failed authentications are delayed, without measuring time.
// After 12 failures from one address, which raise the delay to its maximum, it sends 17 concurrent
// requests from that address. Only 16 delayed requests per address may wait, so the first response
// must be the 429 for the extra request.
//
// The 12 failing requests set Disconnected, so that the test does not wait for their delays. Each
// claims a different address in its forwarding headers, which the server must ignore.
func testFailuresAreThrottled(t *testing.T, n *apitest.Node) { //nolint:thelper // this function is the body of a test
	_, key := n.CreateAPIKey(apitest.ReaderGrant)
	unknownCert := nodetest.ForeignCertificate(t, time.Now()).Leaf
	for name, fail := range map[string]func(client apitest.RemoteClient){
		"login": func(client apitest.RemoteClient) { client.Do("POST", "/login?origin="+apitest.OwnOrigin, "x") },
		"sign-in": func(client apitest.RemoteClient) {
			client.Do("POST", "/studio-session", `{"Key":"`+login.NewKey().Text()+`"}`)
		},
		"token":       func(client apitest.RemoteClient) { client.WithToken("bad").Do("GET", apitest.WhoAmIPath, "") },
		"certificate": func(client apitest.RemoteClient) { client.Cert = unknownCert; client.Do("GET", apitest.WhoAmIPath, "") },
	} {
		client := n.NewRemoteClient(t)
		for i := range 12 {
			disconnected := client.WithHeaders("X-Forwarded-For", fmt.Sprint("192.0.2.", i), "X-Real-Ip", fmt.Sprint("192.0.2.", i))
			disconnected.Disconnected = true
			fail(disconnected)
		}
		ctx, cancel := context.WithCancel(t.Context())
		const flood = 17
		statuses := make(chan int, flood)
		for range flood {
			go func() {
				req, w := httptest.NewRequestWithContext(ctx, "POST", apitest.OwnOrigin+"/studio-session", nil), httptest.NewRecorder()
				req.RemoteAddr = client.RemoteAddr
				n.Handler.ServeHTTP(w, req)
				statuses <- w.Code
			}()
		}
		if got := <-statuses; got != http.StatusTooManyRequests {
			t.Errorf("%s: the first response to a flood is %d, want 429", name, got)
		}
		// A valid key from the same address still works.
		client.WithToken(client.Token(key)).Want(200, "GET", apitest.WhoAmIPath, "")
		cancel()
		for range flood - 1 {
			<-statuses
		}
	}
}

// testRevocationEndsStreams checks when the server closes a WebSocket of the route /changes, which
// the test calls a feed. A feed ends when the session that opened it signs out, or when its API key
// is deleted. It stays open when only its bearer token expires.
func testRevocationEndsStreams(t *testing.T, n *apitest.Node) { //nolint:thelper // this function is the body of a test
	if testing.Short() {
		t.Skip("waits for the server's periodic check of credentials")
	}
	listener := httptest.NewUnstartedServer(n.Handler)
	listener.Config.ConnContext = web.WithConn
	listener.StartTLS()
	defer listener.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	dial := func(client apitest.RemoteClient) *websocket.Conn {
		header := http.Header{}
		for pair := range slices.Chunk(client.Headers, 2) {
			header.Set(pair[0], pair[1])
		}
		feed, _, err := websocket.Dial(ctx, listener.URL+"/databases/db1/changes", &websocket.DialOptions{HTTPClient: listener.Client(), HTTPHeader: header}) //nolint:bodyclose // the WebSocket owns the body
		if err != nil {
			t.Fatal(err)
		}
		return feed
	}
	awaitEnd := func(feed *websocket.Conn, credential string) {
		for err := error(nil); err == nil; {
			_, _, err = feed.Read(ctx)
		}
		if ctx.Err() != nil {
			t.Fatalf("the feed is still open after %s has ended, want it closed by the server", credential)
		}
	}
	id, key := n.CreateAPIKey(apitest.ReaderGrant)
	client := n.NewRemoteClient(t)
	app := client.WithToken(client.Token(key))
	feed := dial(app)
	n.AdvanceClock(time.Hour)
	app.WantUnauthenticated(errcode.BearerExpired)
	// To show that the first feed survives the expiry of its token, wait until the server has run
	// its periodic recheck of the credentials of open streams. A recheck can be observed because it
	// ends the feed of a session that has signed out. The first sessionFeed may end in a recheck
	// that began before the token expired, but the end of the second shows that a complete recheck
	// has run since.
	for range 2 {
		studio, _ := client.SignIn(key)
		sessionFeed := dial(studio)
		studio.Want(204, "DELETE", "/studio-session", "")
		awaitEnd(sessionFeed, "its session")
	}
	err := feed.Write(ctx, websocket.MessageText, []byte(`{"CommandId":1,"Command":"watch-docs"}`))
	for text := []byte(nil); err == nil && !strings.Contains(string(text), "Confirm"); {
		_, text, err = feed.Read(ctx)
	}
	if err != nil {
		t.Fatalf("the feed ended when its token expired, want it to stay open: %v", err)
	}
	n.Want(204, "DELETE", apitest.APIKeysPath+"?id="+id, "")
	awaitEnd(feed, "its key")
}

// An unsecured server has no API keys, and says how to enable them. Signing out still succeeds, and
// a bearer token, which may be meant for a proxy, is ignored.
func TestAPIKeys_NeedASecuredServer(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	for _, path := range []string{apitest.APIKeysPath, apitest.LoginKeyPath} {
		n.Want(501, "GET", path, "").WantError(t, "NotSupportedException", "--secure")
	}
	n.Want(204, "DELETE", "/studio-session", "")
	n.Want(200, "GET", apitest.WhoAmIPath, "", "Authorization", "Bearer of-a-proxy").WantField(t, "unsecured", "Via")
}
