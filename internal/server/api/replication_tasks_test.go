package api_test

import (
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

const (
	externalTasks = "/databases/db1/admin/tasks/external-replication"
	hubTasks      = "/databases/db1/admin/tasks/pull-replication/hub"
	hubAccesses   = hubTasks + "/access"
	sinkTasks     = "/databases/db1/admin/tasks/sink-pull-replication"
)

func (n *node) putRavenString(database, name, url, other string) {
	n.t.Helper()
	body := fmt.Sprintf(`{"Name":%q,"Type":"Raven","Database":%q,"TopologyDiscoveryUrls":[%q]}`, name, other, url)
	if a := n.ask("PUT", "/databases/"+database+"/admin/connection-strings", body); a.status >= 300 {
		n.t.Fatal(a.body)
	}
}

func TestReplicationTasks_RefuseWhatCannotWork(t *testing.T) {
	n := startNode(t)
	n.putRavenString("db1", "other", n.url, "db2")
	f := func(method, path, body, part string) {
		t.Helper()
		if a := n.overTLS(n.handler, func(*http.Request) {}, method, path, body); a.status < 400 || a.status >= 500 || !strings.Contains(a.body, part) || strings.Contains(a.body, "c2VjcmV0") {
			t.Errorf("%s: status %d, want a refusal with %q: %s", body, a.status, part, a.body)
		}
	}
	sink := func(members string) string {
		return `{"PullReplicationAsSink":{"ConnectionStringName":"other",` + members + `}}`
	}
	f("POST", externalTasks, `{"ConnectionStringName":"other"}`, "Watcher")
	f("POST", externalTasks, `{"Watcher":{"ConnectionStringName":"typo"}}`, "typo")
	f("POST", externalTasks, `{"Watcher":{"ConnectionStringName":"other","DelayReplicationFor":"1h"}}`, "hh:mm:ss")
	f("PUT", hubTasks, `{}`, "Name")
	f("PUT", hubTasks, `{"Name":"h","Mode":"Both"}`, "HubToSink,SinkToHub")
	f("PUT", hubTasks, `{"Name":"h","WithFiltering":true}`, "secured server")
	f("PUT", hubTasks, `{"Name":"h","PreventDeletionsMode":"Yes"}`, "PreventSinkToHubDeletions")
	f("POST", sinkTasks, sink(`"Mode":"HubToSink"`), "HubName")
	f("POST", sinkTasks, sink(`"HubName":"h","Mode":"None"`), "nothing would be replicated")
	f("POST", sinkTasks, sink(`"HubName":"h","AllowedHubToSinkPaths":["a*/b"]`), "last character")
	f("POST", sinkTasks, sink(`"HubName":"h","CertificateWithPrivateKey":"c2VjcmV0"`), "cannot read CertificateWithPrivateKey")
	f("GET", hubAccesses+"?name=h", "", "has no hub")
}

func TestSink_KeepsItsKeyAndNeverShowsIt(t *testing.T) {
	n := startNode(t)
	n.putRavenString("db1", "other", n.url, "db2")
	pair := nodetest.Stranger(t, time.Now())
	pfx, err := pair.PFX("sesame")
	if err != nil {
		t.Fatal(err)
	}
	key, public := base64.StdEncoding.EncodeToString(pfx), base64.StdEncoding.EncodeToString(pair.Leaf.Raw)
	var id any = 0
	f := func(members string, want any) {
		t.Helper()
		body := fmt.Sprintf(`{"PullReplicationAsSink":{"TaskId":%v,"Name":"s","Disabled":true,"ConnectionStringName":"other","HubDefinitionName":"h"%s}}`, id, members)
		id = n.want(http.StatusOK, "POST", sinkTasks, body).get(t, "TaskId")
		info := n.want(http.StatusOK, "GET", "/databases/db1/task?type=PullReplicationAsSink&taskName=s", "")
		info.wantMember(t, want, "CertificatePublicKey")
		info.wantMember(t, "h", "HubName")
		if all := info.body + n.want(http.StatusOK, "GET", "/admin/databases?name=db1", "").body; strings.Contains(all, key[100:140]) || strings.Contains(all, "sesame") {
			t.Errorf("a secret is shown: %s", all)
		}
	}
	f(fmt.Sprintf(`,"CertificateWithPrivateKey":%q,"CertificatePassword":"sesame"`, key), public)
	f(``, public)
	f(`,"CertificateWithPrivateKey":"***","CertificatePassword":"***"`, public)
	f(`,"CertificateWithPrivateKey":null`, nil)
}

func TestHubAccess_OpensOneHubAndNothingElse(t *testing.T) {
	n := startSecured(t)
	for _, hub := range []string{`"Name":"stores","Mode":"HubToSink, SinkToHub","WithFiltering":true`, `"Name":"open","Mode":"HubToSink,SinkToHub"`} {
		n.want(http.StatusOK, "PUT", hubTasks, "{"+hub+"}")
	}
	made := n.want(http.StatusOK, "POST", "/databases/db1/admin/pull-replication/generate-certificate", "")
	der, _ := base64.StdEncoding.DecodeString(made.get(t, "PublicKey").(string))
	sink, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	grant := func(c *x509.Certificate) {
		t.Helper()
		n.want(http.StatusNoContent, "PUT", hubAccesses+"?name=stores", fmt.Sprintf(`{"Name":"one","CertificateBase64":%q,"AllowedHubToSinkPaths":["a/*"]}`, base64.StdEncoding.EncodeToString(c.Raw)))
	}
	// An admitted request fails a step later, as it lacks the key of a WebSocket.
	f := func(who *x509.Certificate, query, refusal string) {
		t.Helper()
		a := n.overTLS(n.handler, presenting(who), "GET", "/replication/connect?"+query, "", "Upgrade", "websocket")
		if admitted := a.header.Get("Rookery-Replication") != ""; admitted != (refusal == "") || !strings.Contains(a.body, refusal) {
			t.Errorf("%s: admitted is %v, want the refusal %q: %s", query, admitted, refusal, a.body)
		}
	}
	const stores, open = "database=db1&hub=stores&mode=", "database=db1&hub=open&mode="
	f(sink, stores+"HubToSink", "refuses these credentials")
	grant(sink)
	f(sink, stores+"HubToSink", "")
	f(sink, stores+"SinkToHub", "its access allows HubToSink")
	f(sink, open+"HubToSink", "refuses these credentials")
	f(sink, "database=missing&hub=open&mode=HubToSink", "refuses these credentials")
	f(sink, "database=db1", "unregistered-certificate")
	for _, path := range []string{"/databases", "/databases/db1/docs?id=a/1", "/topology?name=db1"} {
		if status := n.statusFor(n.handler, sink, "GET", path, ""); status != http.StatusForbidden {
			t.Errorf("a sink gets %d from %s", status, path)
		}
	}

	reader, writer, admin := n.register(0, "ValidUser", `"db1":"Read"`), n.register(0, "ValidUser", `"db1":"ReadWrite"`), n.register(0, "ClusterAdmin", "")
	f(reader, "database=db1", "not-permitted")
	f(writer, "database=db1", "")
	f(writer, "database=db1&databaseId=another", "does not exist")
	f(reader, open+"HubToSink", "")
	f(reader, open+"SinkToHub", "its access allows HubToSink")
	f(writer, open+"SinkToHub", "")
	f(admin, stores+"HubToSink", "it filters")

	// Whoever registers the certificate of a user at a hub, or revokes it there, changes nothing else about that user.
	grant(admin)
	n.want(http.StatusOK, "GET", hubAccesses+"?name=stores&pageSize=1", "").wantMember(t, 2.0, "TotalResults")
	for _, c := range []*x509.Certificate{sink, admin} {
		n.want(http.StatusNoContent, "DELETE", hubAccesses+"?name=stores&thumbprint="+cert.Thumbprint(c), "")
	}
	if status := n.statusFor(n.handler, admin, "GET", "/admin/certificates", ""); status != http.StatusOK {
		t.Errorf("the administrator gets %d", status)
	}
	f(sink, stores+"HubToSink", "refuses these credentials")

	expired := nodetest.Stranger(t, time.Now().Add(-2*time.Hour)).Leaf
	grant(expired)
	f(expired, stores+"HubToSink", "certificate-expired")

	grant(sink) // a new hub of the same name is another one
	n.want(http.StatusOK, "DELETE", "/databases/db1/admin/tasks?type=PullReplicationAsHub&taskName=stores", "")
	n.want(http.StatusOK, "PUT", hubTasks, `{"Name":"stores"}`)
	f(sink, stores+"HubToSink", "refuses these credentials")
}

func TestServerWideReplication_ReachesEachDatabase(t *testing.T) {
	n := startNode(t)
	const wide, which = "/admin/configuration/server-wide/", "?type=Replication&name=all"
	n.want(http.StatusOK, "PUT", wide+"external-replication", `{"Name":"all","Disabled":true,"DelayReplicationFor":"00:03:00","TopologyDiscoveryUrls":["`+n.url+`"]}`).wantMember(t, "all", "Name")
	n.want(http.StatusOK, "GET", "/admin/databases?name=db1", "").wantMember(t, "00:03:00", "ExternalReplications", 0, "DelayReplicationFor")
	n.want(http.StatusNoContent, "POST", wide+"state"+which+"&disable=false", "")
	n.want(http.StatusOK, "GET", wide+"tasks"+which, "").wantMember(t, false, "Results", 0, "Disabled")
	n.want(http.StatusOK, "DELETE", wide+"task"+which, "")
	if a := n.want(http.StatusOK, "GET", wide+"tasks"+which, ""); a.body != `{"Results":[]}` {
		t.Errorf("got %s", a.body)
	}
}
