package api_test

import (
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/server/cert"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
)

// What these routes do is tested with whole nodes, in package node and under test/. This holds their good answers against their descriptions.

// askWhole sends the administrator's request to a whole node.
func askWhole(t *testing.T, n *nodetest.Node, status int, method, path, body string) answer {
	t.Helper()
	x := &roundTrip{Method: method, Target: path, Body: body, Status: status, Answer: n.Want(n.Admin, status, method, path, body)}
	if x.Answer != "" {
		x.AnswerType = "application/json"
	}
	watchTraffic(t, x)
	return answer{status: status, body: x.Answer}
}

func startWhole(t *testing.T, settings ...string) *nodetest.Node {
	t.Helper()
	if testing.Short() {
		t.Skip("starts secured nodes on the disk")
	}
	return nodetest.Start(t, t.TempDir(), settings...)
}

func TestDescriptions_OfASecuredCluster(t *testing.T) {
	a := startWhole(t)
	const tokens, authority = "/admin/join-tokens", "/admin/certificates/authority"
	id := askWhole(t, a, http.StatusCreated, "POST", tokens, `{"Name":"one","MaxUses":1}`).get(t, "Id")
	askWhole(t, a, http.StatusOK, "GET", tokens, "").wantMember(t, id, "Results", 0, "Id")
	askWhole(t, a, http.StatusNoContent, "DELETE", fmt.Sprint(tokens, "?id=", id), "")
	askWhole(t, a, http.StatusNoContent, "PUT", "/admin/secret-store?name=a", "b")

	askWhole(t, a, http.StatusCreated, "PUT", "/admin/databases?name=db1", `{}`)
	askWhole(t, a, http.StatusCreated, "PUT", managed, `{"Name":"feed","Query":"from Orders"}`)
	if port := askWhole(t, a, http.StatusOK, "GET", "/info/remote-task/tcp?database=db1&remote-task=feed", ""); !strings.Contains(port.body, `"tcp://127.0.0.1:`) {
		t.Errorf("the port is %s", port.body)
	}

	last := a.Grow(2)[2]
	tag := last.Server.NodeTag()
	drain := "/admin/cluster/drain?nodeTag=" + tag
	askWhole(t, a, http.StatusOK, "POST", drain, "").wantMember(t, true, "Draining")
	askWhole(t, a, http.StatusOK, "GET", drain, "").wantMember(t, true, "Draining")
	askWhole(t, a, http.StatusOK, "DELETE", drain, "").wantMember(t, false, "Draining")
	last.Close()
	askWhole(t, a, http.StatusOK, "POST", "/admin/cluster/replace?nodeTag="+tag, "").wantMember(t, tag, "NodeTag")

	if before := askWhole(t, a, http.StatusOK, "GET", authority, ""); before.body == askWhole(t, a, http.StatusOK, "POST", authority+"/rotate", "").body {
		t.Errorf("the authorities are still %s", before.body)
	}
}

func TestDescriptions_OfServerCertificates(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.pfx")
	if err := os.WriteFile(file, serverPFX(t), 0o600); err != nil {
		t.Fatal(err)
	}
	n := startWhole(t, "--Security.Certificate.Path="+file)
	askWhole(t, n, http.StatusOK, "GET", "/admin/certificates/server", "").wantMember(t, "Settings", "Results", 0, "Source")
	askWhole(t, n, http.StatusNoContent, "POST", "/admin/certificates/refresh", "")
	askWhole(t, n, http.StatusNoContent, "POST", "/admin/certificates/replace-cluster-cert", fmt.Sprintf(`{"Certificate":%q}`, base64.StdEncoding.EncodeToString(serverPFX(t))))
}

// serverPFX returns a certificate for another address than the tests connect to, so that they still get that of the node.
func serverPFX(t *testing.T) []byte {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ca, err := cert.NewAuthority(time.Now())
	must(err)
	key, err := cert.NewKey()
	must(err)
	leaf, err := ca.Sign(&x509.Certificate{
		DNSNames: []string{"db.test"}, IPAddresses: []net.IP{net.IPv4(192, 0, 2, 1)}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(0, 1, 0),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}, key.Public())
	must(err)
	pfx, err := (&cert.Pair{Key: key, Leaf: leaf, Issuers: []*x509.Certificate{ca.Leaf}}).PFX("")
	must(err)
	return pfx
}

func TestDescriptions_OfBackupChecks(t *testing.T) {
	n := startBackupNode(t)
	n.want(http.StatusCreated, "PUT", docs+"?id=users/1", `{"Name":"Ada"}`)
	task := fmt.Sprint("taskId=", n.want(http.StatusCreated, "POST", putBackup, `{"Name":"quick","BackupType":"Snapshot","SkipDrill":true,`+rarely+`}`).get(t, "TaskId"))
	for _, path := range []string{"/databases/db1/admin/backup/database?isFullBackup=true&", getBackups + "/verify?", getBackups + "/drill?"} {
		n.backedUp(path+task, "")
	}
	n.want(http.StatusOK, "POST", "/admin/restore/documents", `{"BackupLocation":"backups","Ids":["users/1"],"Preview":true}`).wantMember(t, "Ada", "Documents", 0, "Backup", "Name")
}

func TestDescriptions_OfADelayedBackup(t *testing.T) {
	n := startBackupNode(t)
	slow := fmt.Sprint("taskId=", n.want(http.StatusCreated, "POST", putBackup, `{"Name":"slow","BackupType":"Snapshot","MaxBytesPerSec":1,`+rarely+`}`).get(t, "TaskId"))
	id := n.want(http.StatusOK, "POST", "/databases/db1/admin/backup/database?isFullBackup=true&"+slow, "").get(t, "OperationId")
	n.awaitAnswer(getBackups, `"Running":{`)
	n.want(http.StatusNoContent, "POST", "/admin/backup-task/delay?database=db1&duration=01:00:00&"+slow, "")
	n.await("/databases/db1/operations", id).wantMember(t, "Canceled", "Status")
}

func TestDescriptions_OfWorkers(t *testing.T) {
	n := startNode(t)
	n.want(http.StatusCreated, "PUT", docs+"?id=a", `{"@metadata":{"@collection":"Orders"}}`)
	n.want(http.StatusOK, "POST", ofWorkers+"try", `{"Query":"from Orders"}`).wantMember(t, "a", "Results", 0, "@metadata", "@id")
	n.want(http.StatusCreated, "PUT", managed, `{"Name":"feed","Query":"from Orders"}`)
	n.want(http.StatusOK, "GET", ofWorkers+"connection-details?name=feed", "").wantMember(t, "None", "SubscriptionMode")
	if a := n.want(http.StatusOK, "POST", ofWorkers+"stream?name=feed&closeWhenNoDocsLeft=true", ""); !strings.Contains(a.body, `"@id":"a"`) {
		t.Errorf("the stream has %s", a.body)
	}
	n.want(http.StatusNoContent, "POST", ofWorkers+"drop?name=feed", "")
}

func TestDescriptions_OfTheReplicationSocket(t *testing.T) {
	startNode(t).listen("/replication/connect?database=db1") // it fails unless the socket opens
}
