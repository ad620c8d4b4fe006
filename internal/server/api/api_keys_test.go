package api_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/rookerydb/rookery/internal/server/api"
	"github.com/rookerydb/rookery/internal/server/login"
	"github.com/rookerydb/rookery/internal/server/login/logintest"
	"github.com/rookerydb/rookery/internal/server/mistake"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

const (
	apiKeys   = "/admin/api-keys"
	whoAmI    = "/certificates/whoami"
	loginKey  = "/.well-known/rookery-login"
	ownOrigin = "https://node"
	mayRead   = `"SecurityClearance":"ValidUser","Permissions":{"db1":"Read"}`
	operates  = `"SecurityClearance":"Operator"`
)

// visitor sends requests straight to a handler, as if they came from an address of its own.
type visitor struct {
	t       *testing.T
	handler http.Handler
	origin  string
	from    string
	headers []string
	cert    *x509.Certificate
	gone    bool // it has hung up, and so does not wait for a delayed refusal
}

var visitors atomic.Uint32

func (n *node) visitor(t *testing.T, headers ...string) visitor {
	t.Helper()
	return visitor{t: t, handler: n.handler, origin: ownOrigin, from: fmt.Sprintf("[2001:db8:%x::1]:1", visitors.Add(1)), headers: headers}
}

func (v visitor) with(headers ...string) visitor {
	v.headers = slices.Concat(v.headers, headers)
	return v
}

func (v visitor) bearing(token string) visitor { return v.with("Authorization", "Bearer "+token) }

func (v visitor) ask(method, path, body string) answer {
	v.t.Helper()
	ctx, cancel := context.WithCancel(context.WithValue(v.t.Context(), http.LocalAddrContextKey, &net.TCPAddr{}))
	defer cancel()
	if v.gone {
		cancel()
	}
	req, w := httptest.NewRequestWithContext(ctx, method, v.origin+path, strings.NewReader(body)), httptest.NewRecorder()
	for pair := range slices.Chunk(v.headers, 2) {
		req.Header.Set(pair[0], pair[1])
	}
	if req.RemoteAddr = v.from; v.cert != nil {
		req.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{v.cert}}
	}
	v.handler.ServeHTTP(w, req)
	return answer{w.Code, w.Header(), w.Body.String()}
}

func (v visitor) want(status int, method, path, body string) answer {
	v.t.Helper()
	a := v.ask(method, path, body)
	if a.status != status {
		v.t.Fatalf("%s %s: status %d, want %d: %s", method, path, a.status, status, a.body)
	}
	watchTraffic(v.t, &roundTrip{Method: method, Target: path, Body: body, Status: a.status, AnswerType: a.header.Get("Content-Type"), Answer: a.body})
	return a
}

// refused checks that a request fails by a mistake, and has the class that tells clients whether to log in again.
func (v visitor) refused(class string, m *mistake.Mistake, method, path, body string) answer {
	v.t.Helper()
	a := v.want(http.StatusForbidden, method, path, body)
	a.wantError(v.t, class+"Exception", "["+m.Code+"]")
	return a
}

func (v visitor) unknown(m *mistake.Mistake) {
	v.t.Helper()
	v.refused("Authentication", m, "GET", whoAmI, "")
}

func (v visitor) loginRequest(key string) (path, body string, token func([]byte) string) {
	v.t.Helper()
	public, err := base64.StdEncoding.DecodeString(v.want(200, "GET", loginKey, "").get(v.t, "PublicKey").(string))
	if err != nil {
		v.t.Fatal(err)
	}
	message, token := logintest.Request(v.t, key, public, v.origin)
	return "/login?origin=" + v.origin, string(message), token
}

func (v visitor) token(key string) string {
	v.t.Helper()
	path, body, token := v.loginRequest(key)
	return token([]byte(v.want(200, "POST", path, body).body))
}

func (v visitor) loginFails(m *mistake.Mistake, key string) answer {
	v.t.Helper()
	path, body, _ := v.loginRequest(key)
	return v.refused("Authentication", m, "POST", path, body)
}

// signIn returns the Studio of a person who has signed in.
func (v visitor) signIn(key string) (studio visitor, cookie *http.Cookie) {
	v.t.Helper()
	v = v.with("Sec-Fetch-Site", "same-origin")
	cookie, err := http.ParseSetCookie(v.want(204, "POST", "/studio-session", `{"Key":"`+key+`"}`).header.Get("Set-Cookie"))
	if err != nil {
		v.t.Fatal(err)
	}
	return v.with("Cookie", cookie.Name+"="+cookie.Value), cookie
}

func (n *node) newKey(members string) (id, key string) {
	a := n.want(http.StatusCreated, "POST", apiKeys, `{"Account":"shop",`+members+`}`)
	return a.get(n.t, "Id").(string), a.get(n.t, "Key").(string)
}

func (n *node) pass(d time.Duration) { n.ahead.Add(int64(d)) }

// forged returns a well-formed key with the ID of another one.
func forged(id string) string {
	key := login.NewKey()
	key.ID, _ = login.ParseID(id)
	return key.Text()
}

// The cases share a node, as its first start takes long.
func TestAPIKeys(t *testing.T) {
	n := startSecured(t)
	for name, test := range map[string]func(*testing.T, *node){
		"life cycle": keysLifeCycle, "expiry": keysExpire, "refusals": keysAreRefusedAlike, "management": keysDoNotRise, "every route": keysOnEveryRoute,
		"sessions": keysBecomeSessions, "plain HTTP": keysNeedTLS, "throttling": keysAreThrottled, "streams": keysEndStreams,
	} {
		t.Run(name, func(t *testing.T) {
			outer := n.t
			defer func() { n.t = outer }()
			n.t = t
			n.ahead.Store(0)
			test(t, n)
		})
	}
}

func keysLifeCycle(t *testing.T, n *node) { //nolint:thelper // a test
	id, key := n.newKey(`"Name":"old",` + mayRead)
	_, second := n.newKey(`"Name":"new",` + mayRead)
	lastUsed := func() any {
		list := n.want(200, "GET", apiKeys, "")
		if strings.Contains(list.body, strings.Split(key, "-")[2]) {
			t.Error("the list has the secret")
		}
		all := list.get(t, "Results").([]any)
		return all[slices.IndexFunc(all, func(k any) bool { return k.(map[string]any)["Id"] == id })].(map[string]any)["LastUsed"]
	}
	if got := lastUsed(); got != nil {
		t.Errorf("a new key was last used at %v", got)
	}
	v := n.visitor(t)
	app, other := v.bearing(v.token(key)), v.bearing(v.token(second))
	me := app.want(200, "GET", whoAmI, "")
	me.wantMember(t, "shop/old", "Name")
	me.wantMember(t, "key", "Via")
	app.refused("Authorization", mistake.NotPermitted, "PUT", docs+"?id=a", "{}")
	n.want(204, "POST", apiKeys+"/edit", `{"Id":"`+id+`","SecurityClearance":"ValidUser","Permissions":{"db1":"ReadWrite"}}`)
	app.want(201, "PUT", docs+"?id=a", "{}")

	stored := func() bool {
		if err := n.server.Security().ShareKeyUse(t.Context()); err != nil {
			t.Fatal(err)
		}
		uses := n.server.Cluster().State().Security("api-key-use")
		return uses != nil && uses.Records[id].Value != nil
	}
	if lastUsed() == nil || !stored() {
		t.Error("the use is not noted")
	}
	if record := string(n.server.Cluster().State().Security("api-key").Records[id].Value); strings.Contains(record, strings.Split(key, "-")[2]) {
		t.Error("the state has the secret")
	}
	n.want(204, "DELETE", apiKeys+"?id="+id, "")
	app.unknown(mistake.BearerRefused)
	v.loginFails(mistake.KeyRefused, key)
	other.want(200, "GET", docs+"?id=a", "")
	if stored() {
		t.Error("the use outlives the key")
	}
}

func keysExpire(t *testing.T, n *node) { //nolint:thelper // a test
	_, key := n.newKey(mayRead + `,"NotAfter":"` + time.Now().Add(45*time.Minute).Format(time.RFC3339) + `"`)
	v := n.visitor(t)
	first := v.bearing(v.token(key))
	n.pass(25 * time.Minute)
	second := v.bearing(v.token(key))
	first.want(200, "GET", whoAmI, "")
	n.pass(5 * time.Minute)
	first.unknown(mistake.BearerExpired)
	second.want(200, "GET", whoAmI, "")
	n.pass(16 * time.Minute)
	second.unknown(mistake.KeyExpired)
	v.loginFails(mistake.KeyExpired, key)
	v.loginFails(mistake.KeyRefused, forged(strings.Split(key, "-")[1])) // only its holder learns that it has expired

	path, body, _ := v.loginRequest(key)
	n.pass(24 * time.Hour)
	v.want(421, "POST", path, body).wantMember(t, v.want(200, "GET", loginKey, "").get(t, "PublicKey"), "PublicKey")
}

func keysAreRefusedAlike(t *testing.T, n *node) { //nolint:thelper // a test
	id, key := n.newKey(mayRead)
	v := n.visitor(t)
	path, body, open := v.loginRequest(key)
	token := open([]byte(v.want(200, "POST", path, body).body))
	replayed := v.refused("Authentication", mistake.KeyRefused, "POST", path, body)
	for _, a := range []answer{v.loginFails(mistake.KeyRefused, forged(id)), v.loginFails(mistake.KeyRefused, login.NewKey().Text()), v.want(403, "POST", path, "short")} {
		if a.body != replayed.body {
			t.Errorf("refusals differ:\n%s\n%s", a.body, replayed.body)
		}
	}
	v = n.visitor(t)
	keyID, _ := login.ParseID(id)
	for _, bad := range []string{"", token[1:], login.NewToken(login.Bearer, keyID, time.Now().Add(time.Hour), nil).Text()} {
		v.bearing(bad).unknown(mistake.BearerRefused)
	}
	v.bearing(key).unknown(mistake.KeyAsToken)
	v.bearing("bad").want(200, "GET", "/build/version", "")
	v.origin = "https://relay.example"
	path, body, _ = v.loginRequest(key)
	v.refused("Authorization", mistake.KeyRelayed, "POST", path, body)
}

func keysDoNotRise(t *testing.T, n *node) { //nolint:thelper // a test
	own, key := n.newKey(operates)
	admin, adminKey := n.newKey(`"SecurityClearance":"ClusterAdmin"`)
	v := n.visitor(t)
	v = v.bearing(v.token(key))
	v.want(403, "POST", apiKeys, `{"Account":"me","SecurityClearance":"ClusterAdmin"}`)
	v.want(403, "POST", apiKeys+"/edit", `{"Id":"`+own+`","SecurityClearance":"ClusterAdmin"}`)
	v.want(403, "POST", apiKeys+"/edit", `{"Id":"`+admin+`",`+mayRead+`}`)
	v.want(403, "DELETE", apiKeys+"?id="+admin, "")
	for _, id := range []string{own, "", strings.Repeat("0", 32)} {
		v.want(400, "DELETE", apiKeys+"?id="+id, "")
	}
	if a := v.want(400, "POST", apiKeys+"/edit", `{"Id":"`+adminKey+`",`+mayRead+`}`); strings.Contains(a.body, admin) {
		t.Error("the error repeats a key")
	}
	for _, bad := range []string{
		`"Account":""`, `"Name":"a\nb"`, `"Key":"chosen"`, `"SecurityClearance":"ClusterNode"`, `"Permissions":{"db1":"All"}`, `"Permissions":1`,
		`"NotAfter":"soon"`, `"NotAfter":"2001-01-01T00:00:00Z"`, `"NotAfter":"0001-01-01T00:00:00Z"`, `"NotAfter":"9999-12-31T23:59:59-01:00"`,
	} {
		v.want(400, "POST", apiKeys, `{"Account":"me",`+operates+`,`+bad+`}`)
	}
	v.want(201, "POST", apiKeys, `{"Account":"me",`+operates+`,"NotAfter":null}`).wantMember(t, "me", "Name")
	v.want(200, "GET", whoAmI, "").wantMember(t, "http://127.0.0.1:0", "UnsecuredUrls", 0)
}

func keysOnEveryRoute(t *testing.T, n *node) { //nolint:thelper // a test
	f := func(v visitor, highest string) {
		t.Helper()
		v.handler, v.gone = api.NewWithoutEffects(api.Options{Server: n.server, Now: time.Now, Logger: n.log}), highest == "anyone"
		for _, rt := range api.Routes() {
			allowed := slices.Index(permissionOrder, rt[2]) <= slices.Index(permissionOrder, highest)
			if got := v.ask(rt[0], strings.Replace(rt[1], "{db}", "db1", 1), "").status; got != map[bool]int{true: 204, false: 403}[allowed] {
				t.Errorf("%s: %s %s gets %d", highest, rt[0], rt[1], got)
			}
		}
	}
	for members, highest := range map[string]string{
		`"SecurityClearance":"ValidUser","Permissions":{"db2":"Admin"}`: "valid user", mayRead: "database read", operates: "operator",
	} {
		id, key := n.newKey(members)
		v := n.visitor(t)
		studio, _ := v.signIn(key)
		v = v.bearing(v.token(key))
		f(v, highest)
		f(studio, highest)
		n.want(204, "DELETE", apiKeys+"?id="+id, "")
		f(v, "anyone")
		f(studio, "anyone")
	}
}

func keysBecomeSessions(t *testing.T, n *node) { //nolint:thelper // a test
	id, key := n.newKey(mayRead)
	v := n.visitor(t)
	studio, cookie := v.signIn(key)
	if !cookie.Secure || !cookie.HttpOnly || cookie.SameSite != http.SameSiteStrictMode || !strings.HasPrefix(cookie.Name, "__Host-") || cookie.Path != "/" {
		t.Errorf("the cookie is %s", cookie)
	}
	if me := studio.want(200, "GET", whoAmI, ""); me.get(t, "Via") != "session" || len(me.get(t, "UnsecuredUrls").([]any)) > 0 {
		t.Errorf("whoami: %s", me.body)
	}
	studio.with("Sec-Fetch-Site", "", "Origin", ownOrigin).want(200, "GET", whoAmI, "")
	for _, from := range [][2]string{{"same-site", ownOrigin + ":1"}, {"cross-site", "https://other"}, {"", "http://node"}, {"", ""}} {
		page := studio.with("Sec-Fetch-Site", from[0], "Origin", from[1])
		page.refused("Authorization", mistake.NoCredentials, "GET", whoAmI, "")
		if from[1] != "" {
			page.want(403, "POST", "/studio-session", `{"Key":"`+key+`"}`)
		}
	}
	v.bearing(cookie.Value).unknown(mistake.BearerRefused)
	studio.with("Cookie", cookie.Name+"="+v.token(key)).unknown(mistake.SessionOver)
	v.refused("Authentication", mistake.KeyFormat, "POST", "/studio-session", `{"Key":"`+key[:100]+`"}`)
	v.refused("Authentication", mistake.KeyRefused, "POST", "/studio-session", `{"Key":"`+forged(id)+`"}`)

	colleague, _ := v.signIn(key)
	if got := studio.want(204, "DELETE", "/studio-session", "").header.Get("Set-Cookie"); !strings.Contains(got, "Max-Age=0") {
		t.Errorf("signing out sets %q", got)
	}
	studio.unknown(mistake.SessionOver)
	colleague.want(200, "GET", whoAmI, "")
	studio.cert = n.register(0, "Operator", "")
	studio.want(200, "GET", whoAmI, "").wantMember(t, "certificate", "Via")
	studio.cert = nil
	for range 70 { // more than are listed
		n.pass(time.Second)
		other, _ := v.signIn(key)
		other.want(204, "DELETE", "/studio-session", "")
	}
	studio.unknown(mistake.SessionOver)

	studio, _ = v.signIn(key)
	n.pass(11 * time.Hour)
	studio.want(200, "GET", whoAmI, "")
	n.pass(time.Hour)
	studio.unknown(mistake.SessionOver)
}

// The node's http address is open, and does not take keys.
func keysNeedTLS(t *testing.T, n *node) { //nolint:thelper // a test
	_, key := n.newKey(mayRead)
	token := n.visitor(t).token(key)
	plain := n.visitor(t, "X-Forwarded-Proto", "https", "Forwarded", "proto=https")
	plain.origin = "http://node"
	plain.bearing(token).refused("Authorization", mistake.KeyInClear, "GET", whoAmI, "")
	plain.refused("Authorization", mistake.KeyInClear, "GET", loginKey, "")
	plain.refused("Authorization", mistake.KeyInClear, "POST", "/login?origin="+ownOrigin, "")
	plain.want(200, "GET", whoAmI, "").wantMember(t, "unsecured", "Via")
}

// A flood fills the places of those that wait, so that one of it gets 429. That shows the delay without a clock.
func keysAreThrottled(t *testing.T, n *node) { //nolint:thelper // a test
	_, key := n.newKey(mayRead)
	stranger := nodetest.Stranger(t, time.Now()).Leaf
	for name, fail := range map[string]func(v visitor){
		"login":       func(v visitor) { v.ask("POST", "/login?origin="+ownOrigin, "x") },
		"sign-in":     func(v visitor) { v.ask("POST", "/studio-session", `{"Key":"`+login.NewKey().Text()+`"}`) },
		"token":       func(v visitor) { v.bearing("bad").ask("GET", whoAmI, "") },
		"certificate": func(v visitor) { v.cert = stranger; v.ask("GET", whoAmI, "") },
	} {
		v := n.visitor(t)
		for i := range 12 {
			hasty := v.with("X-Forwarded-For", fmt.Sprint("192.0.2.", i), "X-Real-Ip", fmt.Sprint("192.0.2.", i))
			hasty.gone = true
			fail(hasty)
		}
		ctx, hangUp := context.WithCancel(t.Context())
		const flood = 17
		statuses := make(chan int, flood)
		for range flood {
			go func() {
				req, w := httptest.NewRequestWithContext(ctx, "POST", ownOrigin+"/studio-session", nil), httptest.NewRecorder()
				req.RemoteAddr = v.from
				n.handler.ServeHTTP(w, req)
				statuses <- w.Code
			}()
		}
		if got := <-statuses; got != http.StatusTooManyRequests {
			t.Errorf("%s: the first response to a flood is %d", name, got)
		}
		v.bearing(v.token(key)).want(200, "GET", whoAmI, "") // a valid key at the same address
		hangUp()
		for range flood - 1 {
			<-statuses
		}
	}
}

func keysEndStreams(t *testing.T, n *node) { //nolint:thelper // a test
	if testing.Short() {
		t.Skip("it waits for the server's checks")
	}
	web := httptest.NewUnstartedServer(n.handler)
	web.Config.ConnContext = api.WithConn
	web.StartTLS()
	defer web.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	dial := func(v visitor) *websocket.Conn {
		header := http.Header{}
		for pair := range slices.Chunk(v.headers, 2) {
			header.Set(pair[0], pair[1])
		}
		feed, _, err := websocket.Dial(ctx, web.URL+"/databases/db1/changes", &websocket.DialOptions{HTTPClient: web.Client(), HTTPHeader: header}) //nolint:bodyclose // the socket has it
		if err != nil {
			t.Fatal(err)
		}
		return feed
	}
	awaitEnd := func(feed *websocket.Conn, why string) {
		for err := error(nil); err == nil; {
			_, _, err = feed.Read(ctx)
		}
		if ctx.Err() != nil {
			t.Fatalf("the feed outlives %s", why)
		}
	}
	id, key := n.newKey(mayRead)
	v := n.visitor(t)
	app := v.bearing(v.token(key))
	feed := dial(app)
	n.pass(time.Hour)
	app.unknown(mistake.BearerExpired)
	for range 2 { // when the second has ended, a whole check has seen the expired token
		studio, _ := v.signIn(key)
		younger := dial(studio)
		studio.want(204, "DELETE", "/studio-session", "")
		awaitEnd(younger, "its session")
	}
	err := feed.Write(ctx, websocket.MessageText, []byte(`{"CommandId":1,"Command":"watch-docs"}`))
	for text := []byte(nil); err == nil && !strings.Contains(string(text), "Confirm"); {
		_, text, err = feed.Read(ctx)
	}
	if err != nil {
		t.Fatalf("the feed has ended with its token: %v", err)
	}
	n.want(204, "DELETE", apiKeys+"?id="+id, "")
	awaitEnd(feed, "its key")
}

func TestAPIKeys_NeedASecuredServer(t *testing.T) {
	n := startNode(t)
	for _, path := range []string{apiKeys, loginKey} {
		n.want(501, "GET", path, "").wantError(t, "NotSupportedException", "--secure")
	}
	n.want(204, "DELETE", "/studio-session", "")
	n.want(200, "GET", whoAmI, "", "Authorization", "Bearer of-a-proxy").wantMember(t, "unsecured", "Via")
}
