package backup_test

import (
	"fmt"
	"io"
	"log/slog"
	"math"
	"math/rand/v2"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/node/nodetest"
	"github.com/rookerydb/rookery/internal/tasks/backup/backuptest"
)

// putCommand returns a put for a cluster-wide transaction. changeVector is the change vector with
// which the document was loaded; "" means that the document is expected to be new.
func putCommand(id, changeVector string) object {
	return object{"Type": "PUT", "Id": id, "OriginalChangeVector": changeVector, "Document": object{"@metadata": object{"@collection": "Items"}}}
}

// deleteCommand returns a delete for a cluster-wide transaction. changeVector is the change vector
// with which the document was loaded; "" deletes whichever version exists.
func deleteCommand(id, changeVector string) object {
	return object{"Type": "DELETE", "Id": id, "OriginalChangeVector": changeVector}
}

// compareExchangeCommand returns a write of a compare-exchange value for a cluster-wide
// transaction. raftIndex is the Raft index of the value's last write; 0 means that the value is
// expected to be new.
func compareExchangeCommand(key string, raftIndex uint64, value int) object {
	return object{"Type": "CompareExchangePUT", "Id": key, "Index": raftIndex, "Document": object{"Object": value}}
}

// runClusterTx runs a cluster-wide transaction, checks that the response has the status wantStatus,
// and returns the transaction's Raft index.
func (n *testNode) runClusterTx(wantStatus int, database string, commands ...object) uint64 {
	n.t.Helper()
	status, response, err := n.request("POST", "/databases/"+database+"/bulk_docs", object{"TransactionMode": "ClusterWide", "Commands": commands})
	if err != nil || status != wantStatus {
		n.t.Fatalf("%s: %v: got %d %s %v, want %d", database, commands, status, response, err, wantStatus)
	}
	return decode[struct{ TransactionIndex uint64 }](n.t, response).TransactionIndex
}

// changeVector loads a document and returns its change vector. query is the document ID, optionally
// followed by more URL parameters. With txMode=ClusterWide, the server returns a change vector
// containing the Raft index of the document's atomic guard.
func (n *testNode) changeVector(database, query string) string {
	n.t.Helper()
	type document struct {
		Metadata struct {
			ChangeVector string `json:"@change-vector"`
		} `json:"@metadata"`
	}
	response := n.mustRequest("GET", "/databases/"+database+"/docs?id="+query, nil)
	return decode[struct{ Results []document }](n.t, response).Results[0].Metadata.ChangeVector
}

// createWithGuards creates a database with two documents that have atomic guards, as wantGuards
// expects. An atomic guard is a compare-exchange value kept for each document written by a
// cluster-wide transaction. It makes a later cluster-wide transaction fail unless it is based on
// the current version of the document.
func (n *testNode) createWithGuards(database string) {
	n.t.Helper()
	n.createDatabase(database, 1, nil)
	n.runClusterTx(http.StatusCreated, database, putCommand("Items/1", ""), putCommand("Items/2", ""))
}

// backUpOnce takes a backup of the given type (see backupTypes) into folder, without a backup task.
func (n *testNode) backUpOnce(database, backupType, folder string) {
	n.t.Helper()
	request := object{"BackupType": backupType, "LocalSettings": object{"FolderPath": folder}}
	n.awaitCompleted(database, n.mustRequest("POST", "/databases/"+database+"/admin/backup", request))
}

// wantGuards checks that the documents from createWithGuards have working atomic guards: a
// cluster-wide transaction succeeds with a document's current change vector, and conflicts with an
// outdated one or none. It deletes both documents, so it can be called only once per database.
func (n *testNode) wantGuards(database string) {
	n.t.Helper()
	wantContains(n.t, n.mustRequest("GET", "/databases/"+database+"/cmpxchg?startsWith="+values.GuardPrefix, nil), "items/1", "items/2")
	n.runClusterTx(http.StatusConflict, database, putCommand("items/1", ""))

	loaded := n.changeVector(database, "items/1&txMode=ClusterWide")
	n.runClusterTx(http.StatusCreated, database, deleteCommand("items/1", loaded))
	n.runClusterTx(http.StatusConflict, database, putCommand("items/1", loaded))

	// The change vector that is loaded without txMode=ClusterWide, as a query would return it, must
	// work too, although the server has not added the guard's Raft index to it.
	loaded = n.changeVector(database, "items/2")
	n.runClusterTx(http.StatusCreated, database, putCommand("items/2", loaded))
	n.runClusterTx(http.StatusConflict, database, putCommand("items/2", loaded))
	n.runClusterTx(http.StatusCreated, database, deleteCommand("items/2", n.changeVector(database, "items/2")))
	n.runClusterTx(http.StatusConflict, database, putCommand("items/2", loaded))
}

// The atomic guards work after a restore into another cluster. They also survive a backup of the
// restored database, and a second restore that encrypts it.
func TestRestore_KeepsAtomicGuards(t *testing.T) {
	for _, backupType := range backupTypes {
		t.Run(backupType, func(t *testing.T) {
			t.Parallel()
			from, to := startNode(t), startNode(t)
			from.createDatabase("Busy", 1, nil)
			// Make the Raft log of the source cluster longer, so that the guards' Raft indexes are
			// beyond the end of the other cluster's log.
			for i := range 50 {
				from.runClusterTx(http.StatusCreated, "Busy", compareExchangeCommand(fmt.Sprint("keys/", i), 0, i))
			}
			from.createWithGuards("Shop")
			first, second := t.TempDir(), t.TempDir()
			from.backUpOnce("Shop", backupType, first)
			to.restore("Copy", first, nil)
			to.backUpOnce("Copy", backupType, second)
			to.wantGuards("Copy")
			to.restore("Encrypted", second, object{"EncryptionKey": testKey(1)})
			to.wantGuards("Encrypted")
		})
	}
}

func TestRestoreDocuments_KeepsAtomicGuards(t *testing.T) {
	t.Parallel()
	n, folder := startNode(t), t.TempDir()
	n.createWithGuards("Shop")
	n.backUpOnce("Shop", "Snapshot", folder)
	n.runClusterTx(http.StatusCreated, "Shop", deleteCommand("items/1", ""), deleteCommand("items/2", ""))
	n.awaitCompleted("", n.mustRequest("POST", documentsPath, object{"BackupLocation": folder, "Collection": "Items", "Into": "Shop"}))
	n.wantGuards("Shop")
}

func TestImport_KeepsAtomicGuards(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	n.createWithGuards("Shop")
	from := "Shop"
	// Copy Shop to First, and First to Second. The documents in First no longer have the change
	// vectors of a cluster-wide transaction, so the second dump must carry their guards explicitly.
	for _, into := range []string{"First", "Second"} {
		dump := n.mustRequest("POST", "/databases/"+from+"/smuggler/export", object{})
		n.createDatabase(into, 1, nil)
		n.importDump(into, dump)
		from = into
	}
	folder := t.TempDir()
	n.backUpOnce("First", "Snapshot", folder)
	n.createDatabase("Documents", 1, nil)
	n.awaitCompleted("", n.mustRequest("POST", documentsPath, object{"BackupLocation": folder, "Collection": "Items", "Into": "Documents"}))
	n.wantGuards("Documents")
	n.wantGuards("First")
	n.wantGuards("Second")
}

func (n *testNode) importDump(database, dump string) {
	n.t.Helper()
	const boundary = "dump-boundary"
	body := "--" + boundary + "\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.ravendbdump\"\r\n\r\n" +
		dump + "\r\n--" + boundary + "--\r\n"
	req, err := http.NewRequestWithContext(n.t.Context(), "POST", n.url+"/databases/"+database+"/smuggler/import", strings.NewReader(body))
	must(n.t, err)
	req.Header.Set("Content-Type", "multipart/form-data; boundary="+boundary)
	resp, err := n.http.RoundTrip(req)
	must(n.t, err)
	defer resp.Body.Close()
	if response, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode >= 300 {
		n.t.Fatalf("import: got status %d, body %s, error %v; want success", resp.StatusCode, response, err)
	}
}

// After a restore to any point in a continuous backup, the documents and the compare-exchange
// values must reflect the same cluster-wide transactions. Each of those transactions adds a
// document and a compare-exchange value, and overwrites the value "count". The restore points are
// given alternately as a time and as the ID of a storage transaction.
func TestRestore_ToAnyPointKeepsTransactionsAtomic(t *testing.T) {
	for variant := range 4 {
		encrypted, mode := variant%2 == 1, []string{"Available", "Strict"}[variant/2]
		t.Run(fmt.Sprint(mode, ",encrypted=", encrypted), func(t *testing.T) {
			t.Parallel()
			n, folder := startNode(t), t.TempDir()
			source := object{"BackupLocation": folder}
			if encrypted {
				n.mustRequest("POST", "/admin/secrets?name=Shop", testKey(1))
				source["BackupEncryptionSettings"] = object{"Key": testKey(1)}
			}
			n.createDatabase("Shop", 1, object{"Encrypted": encrypted, "Settings": object{"Consistency.Mode": mode}})
			n.mustRequest("POST", "/databases/Shop/admin/periodic-backup", object{
				"Name": "log", "BackupType": "Snapshot", "Continuous": true, "SkipDrill": true, "LocalSettings": object{"FolderPath": folder},
			})
			awaitShipped := func() {
				last := uint64(n.db("Shop").Env().LastCommit().Tx)
				await(t, "the backup has the journal up to the last commit", func() bool {
					all := n.listRestorePoints(source).Databases
					return len(all) > 0 && len(all[0].Spans) > 0 && all[0].Spans[0].To.Transaction >= last
				})
			}
			awaitShipped()
			var points []object
			var wants []backuptest.Contents
			var countRaftIndex uint64
			for i := range 6 {
				n.mustRequest("PUT", "/databases/Shop/docs?id=orders%7C", object{})
				countRaftIndex = n.runClusterTx(http.StatusCreated, "Shop",
					putCommand(fmt.Sprint("users/", i), ""), compareExchangeCommand(fmt.Sprint("emails/", i), 0, i), compareExchangeCommand("count", countRaftIndex, i))
				point := object{"Transaction": n.db("Shop").Env().LastCommit().Tx}
				if i%2 == 0 {
					point = object{"PointInTime": time.Now().UTC()}
				}
				points, wants = append(points, point), append(wants, n.contents("Shop"))
			}
			awaitShipped()
			for i, point := range points {
				name := fmt.Sprint("At", i)
				if got := n.restore(name, folder, mergeInto(point, source)); strings.Contains(fmt.Sprint(got.Notes), "cluster-wide") {
					t.Errorf("restore %s has the notes %q, want none about cluster-wide transactions", name, got.Notes)
				}
				backuptest.Equal(t, n.contents(name), wants[i])
				n.runClusterTx(http.StatusConflict, name, putCommand(fmt.Sprint("users/", i), ""))
			}
		})
	}
}

// The replicas of a restored database must be able to purge tombstones whose change vectors have
// entries for cluster-wide transactions, whether of the original or of the restored database.
func TestRestore_TombstonesOfClusterWideWritesAreRemoved(t *testing.T) {
	t.Parallel()
	nodes, folder := startCluster(t, 3), t.TempDir()
	n := nodes[0]
	n.mustRequest("PUT", "/admin/databases?name=Shop", object{"DatabaseName": "Shop", "Topology": object{"Members": []string{n.Server.NodeTag()}}})
	n.runClusterTx(http.StatusCreated, "Shop", putCommand("items/1", ""), putCommand("items/2", ""))
	n.backUpOnce("Shop", "Snapshot", folder)
	n.restore("Copy", folder, object{"ReplicationFactor": 3})
	await(t, "all replicas are members", func() bool {
		d, _ := n.Server.Cluster().State().Database("Copy")
		return len(d.Topology.Members) == 3
	})
	n.runClusterTx(http.StatusCreated, "Copy", putCommand("items/3", ""), deleteCommand("items/1", ""))
	n.mustRequest("DELETE", "/databases/Copy/docs?id=items/2", nil)
	n.mustRequest("DELETE", "/databases/Copy/docs?id=items/3", nil)
	for _, node := range nodes {
		db := node.db("Copy")
		await(t, "the tombstones are removed", func() bool {
			_, err := db.CleanTombstones(t.Context(), math.MaxInt64)
			must(t, err)
			stats, err := db.Stats()
			must(t, err)
			return stats.Documents.Documents == 0 && stats.Documents.Tombstones == 0
		})
	}
}

// The nodes that had the Raft entry of a cluster-wide transaction are lost, but replication has
// delivered its documents to the surviving node. After the cluster is recovered from that node,
// those documents must have atomic guards. The test simulates the lost transaction by writing its
// documents directly, with a Raft index beyond the end of the log.
func TestRecover_GuardsDocumentsOfLostTransactions(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 3)
	n := nodes[0]
	n.createDatabase("Shop", 3, nil)
	n.runClusterTx(http.StatusCreated, "Shop", putCommand("items/1", ""))
	stale := n.changeVector("Shop", "items/1")
	state := n.Server.Cluster().State()
	record, _ := state.Database("Shop")
	lost := fmt.Sprintf("RAFT:%d-%s", state.Index+100, record.Topology.ClusterTransactionID)
	data, err := jsondoc.Parse([]byte(`{"Lost":true,"@metadata":{"@collection":"Items"}}`))
	must(t, err)
	for _, id := range []string{"items/1", "items/2"} {
		item := bundle.Item{ID: id, ChangeVector: lost, Flags: docstore.FromClusterTransaction, Data: data}
		must(t, n.db("Shop").Do(t.Context(), &database.ReplicationBatch{Source: "B", Items: []bundle.Item{item}}))
	}
	for _, node := range nodes {
		node.kill()
	}
	_, err = server.RecoverCluster(cluster.Options{
		FS: vfs.OS(), Dir: n.dir, Now: time.Now, Rand: rand.New(rand.NewPCG(1, 2)), Logger: slog.New(slog.DiscardHandler),
	}, true)
	must(t, err)
	recovered := nodetest.Start(t, n.dir)
	n = &testNode{Node: recovered.Node, t: t, url: recovered.URL, http: n.http}
	defer n.http.CloseIdleConnections()

	n.runClusterTx(http.StatusConflict, "Shop", putCommand("items/1", stale))
	n.runClusterTx(http.StatusConflict, "Shop", putCommand("items/2", ""))
	for _, query := range []string{"items/1&txMode=ClusterWide", "items/2"} {
		id, _, _ := strings.Cut(query, "&")
		n.runClusterTx(http.StatusCreated, "Shop", putCommand(id, n.changeVector("Shop", query)))
		if got := n.mustRequest("GET", "/databases/Shop/docs?id="+id, nil); strings.Contains(got, "Lost") {
			t.Errorf("the cluster-wide put did not replace the document of the lost transaction: %s", got)
		}
	}
}
