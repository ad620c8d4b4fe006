package taskapi_test

import (
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/api/apitest"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

const (
	externalReplicationPath = "/databases/db1/admin/tasks/external-replication"
	hubTaskPath             = "/databases/db1/admin/tasks/pull-replication/hub"
	hubAccessPath           = hubTaskPath + "/access"
	sinkTaskPath            = "/databases/db1/admin/tasks/sink-pull-replication"
)

func putRavenConnectionString(n *apitest.Node, database, name, url, targetDatabase string) {
	n.T.Helper()
	body := fmt.Sprintf(`{"Name":%q,"Type":"Raven","Database":%q,"TopologyDiscoveryUrls":[%q]}`, name, targetDatabase, url)
	if resp := n.Do("PUT", "/databases/"+database+"/admin/connection-strings", body); resp.Status >= 300 {
		n.T.Fatal(resp.Body)
	}
}

// "c2VjcmV0" is "secret" in base64. It is sent as a private key, so no error may quote it.
func TestReplicationTasks_RejectInvalidDefinitions(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	putRavenConnectionString(n, "db1", "other", n.URL, "db2")
	wantRejected := func(method, path, body, substring string) {
		t.Helper()
		if resp := n.DoTLS(n.Handler, func(*http.Request) {}, method, path, body); resp.Status < 400 || resp.Status >= 500 ||
			!strings.Contains(resp.Body, substring) || strings.Contains(resp.Body, "c2VjcmV0") {
			t.Errorf("%s: status %d, want a 4xx error with %q and no secret: %s", body, resp.Status, substring, resp.Body)
		}
	}
	sink := func(properties string) string {
		return `{"PullReplicationAsSink":{"ConnectionStringName":"other",` + properties + `}}`
	}
	wantRejected("POST", externalReplicationPath, `{"ConnectionStringName":"other"}`, "Watcher")
	wantRejected("POST", externalReplicationPath, `{"Watcher":{"ConnectionStringName":"typo"}}`, "typo")
	wantRejected("POST", externalReplicationPath, `{"Watcher":{"ConnectionStringName":"other","DelayReplicationFor":"1h"}}`, "hh:mm:ss")
	wantRejected("PUT", hubTaskPath, `{}`, "Name")
	wantRejected("PUT", hubTaskPath, `{"Name":"h","Mode":"Both"}`, "HubToSink,SinkToHub")
	wantRejected("PUT", hubTaskPath, `{"Name":"h","WithFiltering":true}`, "secured server")
	wantRejected("PUT", hubTaskPath, `{"Name":"h","PreventDeletionsMode":"Yes"}`, "PreventSinkToHubDeletions")
	wantRejected("POST", sinkTaskPath, sink(`"Mode":"HubToSink"`), "HubName")
	wantRejected("POST", sinkTaskPath, sink(`"HubName":"h","Mode":"None"`), "nothing would be replicated")
	wantRejected("POST", sinkTaskPath, sink(`"HubName":"h","AllowedHubToSinkPaths":["a*/b"]`), "last character")
	wantRejected("POST", sinkTaskPath, sink(`"HubName":"h","CertificateWithPrivateKey":"c2VjcmV0"`), "cannot read CertificateWithPrivateKey")
	wantRejected("GET", hubAccessPath+"?name=h", "", "has no hub")
}

// The test saves the same sink four times: with a certificate and its private key, without these
// properties, with "***" in their place, and with null. Only null removes the stored certificate.
// Responses show the certificate as CertificatePublicKey, but never its key or its password.
func TestSink_KeepsPrivateKeyAndNeverReturnsIt(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	putRavenConnectionString(n, "db1", "other", n.URL, "db2")
	pair := nodetest.ForeignCertificate(t, time.Now())
	pfx, err := pair.PFX("sesame")
	if err != nil {
		t.Fatal(err)
	}
	pfxBase64, certificateBase64 := base64.StdEncoding.EncodeToString(pfx), base64.StdEncoding.EncodeToString(pair.Leaf.Raw)
	var id any = 0
	putAndWantPublicKey := func(properties string, want any) {
		t.Helper()
		body := fmt.Sprintf(`{"PullReplicationAsSink":{"TaskId":%v,"Name":"s","Disabled":true,"ConnectionStringName":"other","HubDefinitionName":"h"%s}}`,
			id, properties)
		id = n.Want(http.StatusOK, "POST", sinkTaskPath, body).Get(t, "TaskId")
		info := n.Want(http.StatusOK, "GET", "/databases/db1/task?type=PullReplicationAsSink&taskName=s", "")
		info.WantField(t, want, "CertificatePublicKey")
		info.WantField(t, "h", "HubName")
		if responses := info.Body + n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "").Body; strings.Contains(responses, pfxBase64[100:140]) ||
			strings.Contains(responses, "sesame") {
			t.Errorf("a response contains the key or its password: %s", responses)
		}
	}
	putAndWantPublicKey(fmt.Sprintf(`,"CertificateWithPrivateKey":%q,"CertificatePassword":"sesame"`, pfxBase64), certificateBase64)
	putAndWantPublicKey(``, certificateBase64)
	putAndWantPublicKey(`,"CertificateWithPrivateKey":"***","CertificatePassword":"***"`, certificateBase64)
	putAndWantPublicKey(`,"CertificateWithPrivateKey":null`, nil)
}

// The hub "stores" filters documents, so it admits only certificates that are registered with it.
// The hub "open" does not filter, so it also admits the users of db1, in the directions that their
// permissions allow. A connection that names no hub is an external replication, and needs
// permission to write.
func TestHubAccess_AdmitsCertificateOnlyToItsHub(t *testing.T) {
	t.Parallel()
	n := apitest.StartSecured(t)
	for _, hub := range []string{`"Name":"stores","Mode":"HubToSink, SinkToHub","WithFiltering":true`, `"Name":"open","Mode":"HubToSink,SinkToHub"`} {
		n.Want(http.StatusOK, "PUT", hubTaskPath, "{"+hub+"}")
	}
	generated := n.Want(http.StatusOK, "POST", "/databases/db1/admin/pull-replication/generate-certificate", "")
	der, _ := base64.StdEncoding.DecodeString(generated.Get(t, "PublicKey").(string))
	sinkCert, err := x509.ParseCertificate(der)
	if err != nil {
		t.Fatal(err)
	}
	grant := func(c *x509.Certificate) {
		t.Helper()
		n.Want(http.StatusNoContent, "PUT", hubAccessPath+"?name=stores",
			fmt.Sprintf(`{"Name":"one","CertificateBase64":%q,"AllowedHubToSinkPaths":["a/*"]}`, base64.StdEncoding.EncodeToString(c.Raw)))
	}
	// checkConnect expects the connection to be admitted if wantError is empty. An admitted request
	// still fails in the next step, because it has no WebSocket key.
	checkConnect := func(clientCert *x509.Certificate, query, wantError string) {
		t.Helper()
		resp := n.DoTLS(n.Handler, apitest.WithCertificate(clientCert), "GET", "/replication/connect?"+query, "", "Upgrade", "websocket")
		if admitted := resp.Header.Get("Rookery-Replication") != ""; admitted != (wantError == "") || !strings.Contains(resp.Body, wantError) {
			t.Errorf("%s: admitted = %v, want the error %q (empty means admitted): %s", query, admitted, wantError, resp.Body)
		}
	}
	const storesHubQuery, openHubQuery = "database=db1&hub=stores&mode=", "database=db1&hub=open&mode="
	checkConnect(sinkCert, storesHubQuery+"HubToSink", "refuses these credentials")
	grant(sinkCert)
	checkConnect(sinkCert, storesHubQuery+"HubToSink", "")
	checkConnect(sinkCert, storesHubQuery+"SinkToHub", "its access allows HubToSink")
	checkConnect(sinkCert, openHubQuery+"HubToSink", "refuses these credentials")
	checkConnect(sinkCert, "database=missing&hub=open&mode=HubToSink", "refuses these credentials")
	checkConnect(sinkCert, "database=db1", "unregistered-certificate")
	for _, path := range []string{"/databases", "/databases/db1/docs?id=a/1", "/topology?name=db1"} {
		if status := n.StatusWithCertificate(n.Handler, sinkCert, "GET", path, ""); status != http.StatusForbidden {
			t.Errorf("a sink certificate gets status %d from %s, want 403", status, path)
		}
	}

	reader, writer, admin := n.RegisterCertificate(0, "ValidUser", `"db1":"Read"`), n.RegisterCertificate(0, "ValidUser", `"db1":"ReadWrite"`), n.RegisterCertificate(0, "ClusterAdmin", "")
	checkConnect(reader, "database=db1", "not-permitted")
	checkConnect(writer, "database=db1", "")
	checkConnect(writer, "database=db1&databaseId=another", "does not exist")
	checkConnect(reader, openHubQuery+"HubToSink", "")
	checkConnect(reader, openHubQuery+"SinkToHub", "its access allows HubToSink")
	checkConnect(writer, openHubQuery+"SinkToHub", "")
	checkConnect(admin, storesHubQuery+"HubToSink", "it filters")

	// Registering a user's certificate at a hub, or revoking it there, does not affect the user's
	// other permissions.
	grant(admin)
	n.Want(http.StatusOK, "GET", hubAccessPath+"?name=stores&pageSize=1", "").WantField(t, 2.0, "TotalResults")
	for _, c := range []*x509.Certificate{sinkCert, admin} {
		n.Want(http.StatusNoContent, "DELETE", hubAccessPath+"?name=stores&thumbprint="+cert.Thumbprint(c), "")
	}
	if status := n.StatusWithCertificate(n.Handler, admin, "GET", "/admin/certificates", ""); status != http.StatusOK {
		t.Errorf("the administrator gets status %d, want 200", status)
	}
	checkConnect(sinkCert, storesHubQuery+"HubToSink", "refuses these credentials")

	expired := nodetest.ForeignCertificate(t, time.Now().Add(-2*time.Hour)).Leaf
	grant(expired)
	checkConnect(expired, storesHubQuery+"HubToSink", "certificate-expired")

	grant(sinkCert) // a new hub with the same name does not inherit the access
	n.Want(http.StatusOK, "DELETE", "/databases/db1/admin/tasks?type=PullReplicationAsHub&taskName=stores", "")
	n.Want(http.StatusOK, "PUT", hubTaskPath, `{"Name":"stores"}`)
	checkConnect(sinkCert, storesHubQuery+"HubToSink", "refuses these credentials")
}

func TestServerWideReplication_AppearsInRecordAndCanBeEnabledAndDeleted(t *testing.T) {
	t.Parallel()
	n := apitest.Start(t)
	const serverWide, selector = "/admin/configuration/server-wide/", "?type=Replication&name=all"
	n.Want(http.StatusOK, "PUT", serverWide+"external-replication",
		`{"Name":"all","Disabled":true,"DelayReplicationFor":"00:03:00","TopologyDiscoveryUrls":["`+n.URL+`"]}`).WantField(t, "all", "Name")
	n.Want(http.StatusOK, "GET", "/admin/databases?name=db1", "").WantField(t, "00:03:00", "ExternalReplications", 0, "DelayReplicationFor")
	n.Want(http.StatusNoContent, "POST", serverWide+"state"+selector+"&disable=false", "")
	n.Want(http.StatusOK, "GET", serverWide+"tasks"+selector, "").WantField(t, false, "Results", 0, "Disabled")
	n.Want(http.StatusOK, "DELETE", serverWide+"task"+selector, "")
	if resp := n.Want(http.StatusOK, "GET", serverWide+"tasks"+selector, ""); resp.Body != `{"Results":[]}` {
		t.Errorf("server-wide tasks after the delete = %s, want none", resp.Body)
	}
}
