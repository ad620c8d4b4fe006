package metamorphic

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const (
	// stepInterval separates steps, so that their writes have different times. It is shorter than
	// most delays of the network.
	stepInterval = 100 * time.Microsecond
	// patience is how long a concurrent script waits for a step before it starts the next one.
	patience = 300 * time.Millisecond
	// quietPeriod is how long no replica must write to count as idle. It exceeds the interval of
	// the jobs, and the delay after which a replica relays the changes of another.
	quietPeriod = 2500 * time.Millisecond
	// settleTimeout limits the time in which a healed cluster must become idle.
	settleTimeout = 3 * time.Minute
)

// result is what the clients have observed in one run of a script.
type result struct {
	steps []stepResult
	// isIdle is set if the replicas came to rest. The fields below are empty otherwise.
	isIdle bool
	// replicas holds the final state on each node.
	replicas map[string]snapshot
	// restored is the state of a database that was restored from a backup on the node backupHost.
	restored   snapshot
	backupHost string
	// rewrittenSource and rewrittenBackup are the states of the two databases after rewriteHistories.
	rewrittenSource, rewrittenBackup snapshot
	// imported is the state of a new database into which a dump of the same node was imported.
	imported snapshot
	// destination is the state at the other end of the external replication, if there is one.
	destination snapshot
}

type stepResult struct {
	response   response
	start, end time.Time
	// after holds the documents that the step can change, as its client reads them afterwards. It is
	// nil in a concurrent script.
	after snapshot
}

// run runs a script on a new cluster with the named configuration.
func run(t *testing.T, s script, name string) (r result) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		cfg := configurations[name]
		c := newCluster(t, s, cfg)
		r.steps = make([]stepResult, len(s.steps))
		for i, st := range s.steps {
			<-time.After(stepInterval)
			c.runStep(st, &r.steps[i])
		}
		c.heal()
		c.requests.Wait()

		var replicas, destinations []client
		for _, host := range c.replicas() {
			replicas = append(replicas, c.client(host, mainDatabase))
		}
		if cfg.hasDestination {
			destinations = append(destinations, c.client("a", destinationDatabase))
		}
		r.isIdle = settle(replicas, append(destinations, replicas...))
		if !r.isIdle {
			return
		}
		r.replicas = map[string]snapshot{}
		for _, replica := range replicas {
			r.replicas[replica.host] = replica.observeAll()
		}
		if cfg.hasDestination {
			r.destination = destinations[0].observeAll()
		}
		source := replicas[len(replicas)-1]
		r.backupHost = source.host
		restored := source.backUpAndRestore()
		r.restored = restored.observeAll()
		if s.concurrent || name == reference {
			r.imported = source.exportAndImport().observe(documentIDs)
			source.pauseJobs() // They are off in a restored database.
			r.rewrittenSource, r.rewrittenBackup = source.rewriteHistories(), restored.rewriteHistories()
		}
	})
	return r
}

// runStep runs a step, and stores its result in out. In a concurrent script, it may return earlier.
func (c *testCluster) runStep(st step, out *stepResult) {
	op := operations[st.operation]
	client := c.client(st.node, mainDatabase)
	call := func() {
		out.start = time.Now()
		out.response = op.run(client, st.args)
		out.end = time.Now()
	}
	if !c.script.concurrent {
		call()
		out.after = client.observe(st.ids())
		return
	}
	if op.isFault {
		call()
		return
	}
	done := make(chan struct{})
	c.requests.Go(func() {
		defer close(done)
		call()
	})
	if !st.overlaps {
		select {
		case <-done:
		case <-time.After(patience):
		}
	}
}

// settle waits until each reader has everything from each replica and nothing changes any more. It
// reports whether that happens in time. It never looks at the documents of the script: replicas can
// be equal for a moment before one of them applies a late change.
func settle(replicas, readers []client) bool {
	deadline := time.Now().Add(settleTimeout)
	await := func(request func() response) {
		for !request().ok() && time.Now().Before(deadline) {
			<-time.After(100 * time.Millisecond)
		}
	}
	for _, replica := range replicas {
		marker := "docs?id=markers/" + replica.host
		// A cluster-wide load makes the replica apply all committed transactions.
		await(func() response { return replica.get(marker + "&id=missing&txMode=ClusterWide") })
		await(func() response { return replica.send("PUT "+marker, newBody("0", "Markers")) })
	}
	for _, replica := range replicas {
		for _, reader := range readers {
			await(func() response { return reader.get("docs?id=markers/" + replica.host) })
		}
	}
	for previous := ""; time.Now().Before(deadline); <-time.After(quietPeriod) {
		etags := ""
		for _, reader := range readers {
			var stats struct{ LastDatabaseEtag int64 }
			reader.read("stats").decode(&stats)
			etags += fmt.Sprintln(stats.LastDatabaseEtag)
		}
		if etags == previous {
			return true
		}
		previous = etags
	}
	return false
}

func (s script) backupType() string { return []string{"Backup", "Snapshot"}[s.seed%2] }

// backUpAndRestore restores a backup of the client's replica, and returns a client of the copy.
func (c client) backUpAndRestore() client {
	c.must("POST admin/backup",
		fmt.Sprintf(`{"BackupType":%q,"LocalSettings":{"FolderPath":"/backups"}}`, c.cluster.script.backupType()))
	c.must("POST /admin/restore/database", fmt.Sprintf(`{"DatabaseName":%q,"BackupLocation":"/backups"}`, restoredDatabase))
	return c.cluster.client(c.host, restoredDatabase)
}

// exportAndImport copies the data of the client's replica to a new database without policies, and
// returns a client of the copy.
func (c client) exportAndImport() client {
	types := "operateOnTypes=" + dumpTypes["data"]
	dump := c.read("smuggler/export?compression=none&" + types)
	c.must("PUT /admin/databases?name="+importedDatabase, fmt.Sprintf(`{"Topology":{"Members":[%q]}}`, strings.ToUpper(c.host)))
	copied := c.cluster.client(c.host, importedDatabase)
	copied.must("POST smuggler/import?"+types, dump.body)
	return copied
}

// pauseJobs pauses the jobs that the script may have left running.
func (c client) pauseJobs() {
	for _, name := range slices.Sorted(maps.Keys(jobs)) {
		if c.cluster.script.mentions(name) {
			c.must("POST admin/tasks/pause?name="+name, "")
		}
	}
	<-time.After(time.Second) // for the owners to learn of it
}

// rewriteHistories runs the operations that depend on properties of revisions which no client can read.
func (c client) rewriteHistories() snapshot {
	// A restored database ignores the limits of its policies until its tasks are resumed.
	c.must("POST admin/revisions/config", `{"Default":{}}`)
	c.revertToMark(nil)
	c.must("POST admin/revisions/config", `{}`)
	c.enforce([]string{"policy"})
	return c.observe(documentIDs)
}
