//go:build operations && linux

package chaos_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rookerydb/rookery/test/nodes"
)

// checkRound waits until the replicas, their indexes, the ETL destination and the worker all have
// the acknowledged writes of this round.
func (s *soak) checkRound() {
	s.waitUntil("the replicas have all acknowledged writes", func(ctx context.Context) error {
		_, _, err := compareReplicas(ctx, s.cluster, nodes.Database, s.writers)
		return err
	})
	for node := range nodes.Count {
		s.waitUntil("the index of "+nodes.Tag(node)+" is correct", func(ctx context.Context) error {
			return s.compareOrders(ctx, node, nodes.Database, "from Orders where Written != ''")
		})
	}
	s.waitUntil("the ETL destination is correct", func(ctx context.Context) error {
		return s.compareOrders(ctx, survivor, etlDB, "from Orders")
	})
	var acknowledged []string
	for id, o := range s.outcomes() {
		if o == stored {
			acknowledged = append(acknowledged, id)
		}
	}
	s.waitUntil("the worker has all documents", func(context.Context) error {
		s.deliveries.mu.Lock()
		defer s.deliveries.mu.Unlock()
		for _, id := range acknowledged {
			if !s.deliveries.delivered[id] {
				return errors.New(id + " was not delivered")
			}
		}
		return nil
	})
	s.verified += len(acknowledged)
}

// checkBackup adds an incremental backup to the backups that were taken under faults, and compares
// the restored database with the original.
func (s *soak) checkBackup() {
	s.run("backup", "run", s.url(nodes.Database), "regular", "--incremental")
	s.run("restore", s.url("restored"), s.backupDir)
	s.waitUntil("the restored database is correct", func(ctx context.Context) error {
		return s.compareOrders(ctx, survivor, "restored", "from Orders")
	})
}

// outcomes returns the expected state of each document of this round.
func (s *soak) outcomes() map[string]outcome {
	all := map[string]outcome{}
	for _, w := range s.writers {
		maps.Copy(all, w.documents)
	}
	return all
}

// compareOrders checks that a query returns exactly the survivor's orders, and that none of them
// is from an earlier round.
func (s *soak) compareOrders(ctx context.Context, node int, db, query string) error {
	want, err := s.queryIDs(ctx, survivor, nodes.Database, "from Orders")
	if err != nil {
		return err
	}
	got, err := s.queryIDs(ctx, node, db, query)
	if err != nil {
		return err
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("got %d orders, want %d (-got +want):\n%.1000s", len(got), len(want), cmp.Diff(got, want))
	}
	outcomes := s.outcomes()
	for _, id := range got {
		if _, ok := outcomes[id]; !ok {
			return errors.New(id + " was resurrected from an earlier round")
		}
	}
	return nil
}

// queryIDs returns the sorted IDs of the orders that a query finds.
func (s *soak) queryIDs(ctx context.Context, node int, db, query string) (ids []string, err error) {
	var response struct{ Results []struct{ Written string } }
	err = s.cluster.Do(ctx, node, "POST /databases/"+db+"/queries", nodes.Object{"Query": query}, &response)
	for _, order := range response.Results {
		ids = append(ids, order.Written)
	}
	slices.Sort(ids)
	return ids, err
}

// waitUntil is like Cluster.WaitUntil, but polls slowly, because each check reads whole databases.
func (s *soak) waitUntil(description string, check func(context.Context) error) {
	s.t.Helper()
	const timeout = 2 * time.Minute
	ctx, cancel := context.WithTimeout(s.t.Context(), 2*timeout)
	defer cancel()
	start := time.Now()
	for err := check(ctx); err != nil; err = check(ctx) {
		if time.Since(start) > timeout {
			s.t.Fatalf("timed out after %v waiting until %s: %v", timeout, description, err)
		}
		<-time.After(time.Second)
	}
	if elapsed := time.Since(start); elapsed > 10*time.Second {
		s.t.Logf("waited %v until %s", elapsed.Round(time.Second), description)
	}
}
