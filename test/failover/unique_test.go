package failover_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rookerydb/rookery/client"
	"github.com/rookerydb/rookery/internal/base/tiertest"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/clustertest"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
)

const (
	addConstraint = "PUT /databases/shop/admin/unique-constraints"
	uniqueBalance = `{"Collection":"Accounts","Fields":["Balance"]}`
	putShopDoc    = "PUT /databases/shop/docs?id="
)

func balanceDoc(n int) string {
	return fmt.Sprintf(`{"Balance":%d,"@metadata":{"@collection":"Accounts"}}`, n)
}

func newStrictCluster(t *testing.T) *testCluster {
	t.Helper()
	c := newCluster(t)
	c.mustDo("a", "PUT", shopSettings, strictSettings)
	c.healAndSettle()
	return c
}

func TestUnique_OneOfConcurrentWritersWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		c.wantAcknowledged("b", addConstraint, uniqueBalance)
		const valueCount = 10
		var winners [valueCount]atomic.Int32
		var clients sync.WaitGroup
		for i := range 6 {
			clients.Go(func() {
				for n := range valueCount {
					status, body := c.send(hosts[i%3], fmt.Sprint(putShopDoc, i, "/", n), balanceDoc(n+1))
					if status == http.StatusCreated {
						winners[n].Add(1)
					} else if status != http.StatusConflict {
						t.Errorf("put: %d %s", status, body)
					}
				}
			})
		}
		clients.Wait()
		for n := range winners {
			if got := winners[n].Load(); got != 1 {
				t.Errorf("value %d was stored %d times, want once", n+1, got)
			}
		}
		_, err := c.save("accounts/2", &account{})
		got, ok := errors.AsType[*client.UniqueError](err)
		if !ok || got.OtherID != "accounts/1" || got.Fields[0] != "Balance" || isError[*client.ConcurrencyError](err) {
			t.Errorf("the client returns %#v, want only a UniqueError that names Balance and accounts/1", err)
		}
	})
}

// The write arrives a little later in each round, and so meets each step of the declaration.
func TestUnique_EitherDeclarationOrDuplicateSucceeds(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		c.network.SetFaults(clustertest.Faults{DelayMin: time.Millisecond, DelayMax: 2 * time.Millisecond}, rand.New(rand.NewPCG(1, 2)))
		outcomes := map[int]int{}
		for round := range 90 {
			var clients sync.WaitGroup
			var declared, written int
			clients.Go(func() { declared, _ = c.send(hosts[round%3], addConstraint, uniqueBalance) })
			<-time.After(time.Duration(round) * time.Millisecond / 3)
			written, _ = c.send(hosts[(round+1)%3], putShopDoc+"accounts/2", balanceDoc(0))
			clients.Wait()
			outcomes[declared]++
			switch {
			case declared == http.StatusOK && written == http.StatusConflict:
				c.mustDo("a", "DELETE", "/databases/shop/admin/unique-constraints?name=Accounts/Balance", "")
			case declared == http.StatusConflict && written == http.StatusCreated:
				c.mustDo("a", "DELETE", "/databases/shop/docs?id=accounts/2", "")
			default:
				t.Fatalf("round %d: the declaration got %d, and the duplicate %d", round, declared, written)
			}
			c.wantContains("c", "/databases/shop/unique-constraints", `"Results":[]`)
		}
		if len(outcomes) != 2 {
			t.Errorf("the declarations got %v, want both outcomes", outcomes)
		}
	})
}

func TestUnique_OtherNodesCompleteADeclaration(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		c.wantAcknowledged("a", putShopDoc+"items/1", itemDoc)
		c.wantAcknowledged("a", putShopDoc+"items/2", itemDoc)
		d, _ := c.nodes["a"].Cluster().State().Database("shop")
		for collection, field := range map[string]string{"Items": "N", "Accounts": "Balance"} {
			definition := state.UniqueDefinition{Name: field, Collection: collection, Fields: []string{field}}
			cmd := state.AddUniqueConstraint{Name: d.Name, DatabaseID: d.ID, Definition: definition}
			_, err := c.nodes["a"].Cluster().Propose(t.Context(), cluster.Proposal{Command: cmd})
			must(t, err)
		}
		c.nodes["a"].stop()
		<-time.After(20 * time.Second)
		c.wantContains("b", "/databases/shop/unique-constraints",
			`[{"Name":"Balance","Collection":"Accounts","Fields":["Balance"],"CaseSensitive":false,"State":"Active","TotalDuplicates":0}]`)
	})
}

func TestUnique_HoldsOnNewRestartedAndCompactedReplicas(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		c.wantAcknowledged("a", addConstraint, uniqueBalance)
		c.mustDo("a", "DELETE", "/admin/databases", `{"DatabaseNames":["shop"],"FromNodes":["C"],"HardDelete":true}`)
		c.healAndSettle()
		c.nodes["b"].stop()
		c.wantAcknowledged("a", putShopDoc+"accounts/1", balanceDoc(7))
		c.restartAndHeal("b")
		c.mustDo("a", "PUT", "/admin/databases/node?name=shop&node=C", "")
		_, err := c.nodes["a"].Compact(t.Context(), "shop", func(database.CompactionProgress) {})
		must(t, err)
		<-time.After(30 * time.Second)
		for _, host := range hosts {
			c.wantError(host, putShopDoc+"accounts/2", balanceDoc(7), http.StatusConflict, `"OtherId":"accounts/1"`)
			c.wantAcknowledged(host, putShopDoc+"accounts/2", balanceDoc(0))
			c.mustDo(host, "DELETE", "/databases/shop/docs?id=accounts/2", "")
		}
	})
}

func TestUnique_SurvivesBackupAndRestore(t *testing.T) {
	tiertest.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		c := newStrictCluster(t)
		c.wantAcknowledged("a", addConstraint, uniqueBalance)
		for _, kind := range []string{"Snapshot", "Backup"} {
			folder := "/backups/" + kind
			c.mustDo("a", "POST", "/databases/shop/admin/backup", fmt.Sprintf(`{"BackupType":%q,"LocalSettings":{"FolderPath":%q}}`, kind, folder))
			c.healAndSettle()
			c.mustDo("a", "POST", "/admin/restore/database", fmt.Sprintf(`{"DatabaseName":%q,"BackupLocation":%q}`, kind, folder))
			c.healAndSettle()
			c.wantError("a", "PUT /databases/"+kind+"/docs?id=accounts/2", balanceDoc(0), http.StatusConflict, `"OtherId":"accounts/1"`)
		}
	})
}
