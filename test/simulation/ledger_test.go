package simulation_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/base/vfs/memfs"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/backups"
	"github.com/rookerydb/rookery/internal/server/clustertx"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/backup/backupdef"
	"github.com/rookerydb/rookery/internal/tasks/backup/restore"
)

// The ledger is a sequence of cluster-wide transactions. Transaction n creates a document and a
// compare-exchange value, both called ledger/n, and sets the field v of the document ledgerHead to
// n. A restore or a recovery may lose the end of the ledger, but never a part of a transaction.
const ledgerHead = "ledger/head"

func ledgerEntry(n int) string { return fmt.Sprint("ledger/", n) }

// session runs cluster-wide transactions on one database of one node.
type session struct {
	sim      *simulation
	proc     *process
	database string
}

// load returns the field v of a document, and its change vector. Both are zero if the document is
// missing.
func (s session) load(id string) (version int, vector string) {
	read := func(view clustertx.Snapshot) error {
		doc, ok, err := view.DB.Store().Get(view.Tx, id)
		if err != nil || !ok {
			return err
		}
		v, _ := doc.Data.Root().Field("v")
		n, _ := v.Int64()
		version, vector = int(n), view.Guards.Vector(id, doc.ChangeVector)
		return nil
	}
	s.sim.must("load "+id, s.proc.ClusterTx().View(s.sim.t.Context(), s.database, []string{id}, new(database.SnapshotHold), read))
	return version, vector
}

// commit runs a transaction, and reports whether it was acknowledged. It returns false for a
// concurrency conflict. loadedVectors holds the change vector that the client loaded for each
// document in cmd, or "" for a new document.
func (s session) commit(cmd values.Transaction, loadedVectors ...string) bool {
	cmd.Name = s.database
	_, _, err := s.proc.ClusterTx().Transact(s.sim.t.Context(), "", cmd, loadedVectors)
	s.sim.tracef("%s: transaction on %s of %s, seen %q: %v", s.proc.node.address, cmd.Documents[0].ID, s.database, loadedVectors, err)
	if errors.As(err, new(*values.TransactionConflictError)) || errors.As(err, new(*clustertx.StaleDocumentError)) {
		return false
	}
	s.sim.must("commit a transaction", err)
	return true
}

func ledgerWrite(id string, version int) values.DocumentWrite {
	return values.DocumentWrite{ID: id, Document: fmt.Appendf(nil, `{"v":%d,"@metadata":{"@collection":"Ledger"}}`, version)}
}

// save writes a document with the given version in its field v. loadedVector is the change vector
// that the client has loaded, or empty to create the document. save reports whether the write was
// acknowledged, and if so checks that it was applied.
func (s session) save(id string, version int, loadedVector string) bool {
	if !s.commit(values.Transaction{Documents: []values.DocumentWrite{ledgerWrite(id, version)}}, loadedVector) {
		return false
	}
	if got, _ := s.load(id); got != version {
		s.sim.reportViolation(unappliedSave, "%s of %s has version %d, want %d", id, s.database, got, version)
	}
	return true
}

// appendToLedger commits the next transaction of the ledger.
func (s session) appendToLedger() {
	n := s.sim.model.ledgerLength + 1
	_, loadedVector := s.load(ledgerHead)
	cmd := values.Transaction{
		Documents: []values.DocumentWrite{ledgerWrite(ledgerHead, n), ledgerWrite(ledgerEntry(n), n)},
		Exchanges: []values.ExchangeWrite{{Key: ledgerEntry(n), Value: fmt.Appendf(nil, `{"Object":%d}`, n)}},
	}
	if !s.commit(cmd, loadedVector, "") {
		s.sim.t.Fatalf("transaction %d of the ledger conflicts, although there is no other writer", n)
	}
	s.sim.model.ledgerLength = n
}

// entryParts reports whether the database has the document and the compare-exchange value that the
// ledger's transaction n creates.
func (s session) entryParts(n int) (hasDocument, hasValue bool) {
	version, _ := s.load(ledgerEntry(n))
	err := s.proc.ClusterTx().ReadValues(s.sim.t.Context(), s.database, func(v *values.View) (err error) {
		_, hasValue, err = v.Get(ledgerEntry(n))
		return err
	})
	s.sim.must("read a compare-exchange value", err)
	return version == n, hasValue
}

// checkAtomic checks that the database has all parts of the first n transactions of the ledger and
// nothing of the others, for some n of at least minLength.
func (s session) checkAtomic(minLength int) {
	head, _ := s.load(ledgerHead)
	if head < minLength {
		s.sim.reportViolation(partialTransaction, "the ledger of %s ends at %d, want at least %d", s.database, head, minLength)
	}
	for n := 1; n <= s.sim.model.ledgerLength; n++ {
		if document, value := s.entryParts(n); document != (n <= head) || value != (n <= head) {
			s.sim.reportViolation(partialTransaction, "the ledger of %s ends at %d; of transaction %d it has: document %t, value %t; want both up to the end of the ledger, and neither after it",
				s.database, head, n, document, value)
		}
	}
}

// checkGuards checks that the atomic guard of a document works, and changes or deletes the document
// in doing so. The guard is the compare-exchange value that records the document's last
// cluster-wide write. Creating the document again must fail. Saving or deleting it with its current
// change vector must succeed, and a further save with that same change vector must then fail. The
// offsets 100, 200 and 300 only give each save a different v.
//
// checkGuards does nothing if the document does not exist.
func (s session) checkGuards(id string) {
	version, initialVector := s.load(id)
	if initialVector == "" {
		return
	}
	if s.sim.rand.IntN(2) == 0 && s.save(id, version+100, "") {
		s.sim.reportViolation(brokenGuard, "%s of %s exists, and was created again", id, s.database)
		return
	}
	if s.sim.rand.IntN(2) == 0 {
		if !s.save(id, version+200, initialVector) {
			s.sim.reportViolation(brokenGuard, "%s of %s cannot be saved over its current version", id, s.database)
			return
		}
	} else {
		if !s.commit(values.Transaction{Documents: []values.DocumentWrite{{ID: id}}}, initialVector) {
			s.sim.reportViolation(brokenGuard, "%s of %s cannot be deleted at its current version", id, s.database)
			return
		}
		if _, vector := s.load(id); vector != "" {
			s.sim.reportViolation(unappliedSave, "%s of %s was deleted, and still exists", id, s.database)
		}
	}
	if s.save(id, version+300, initialVector) {
		s.sim.reportViolation(brokenGuard, "%s of %s was saved with a stale change vector", id, s.database)
	}
}

// continuousBackup is a format string for the definition of a backup task with a continuous log.
// Its argument is the tag of the node that runs the task.
const continuousBackup = `{
	"Name": "continuous", "BackupType": "Snapshot", "Continuous": true, "SkipDrill": true,
	"FullBackupFrequency": "0 0 1 7 *", "SnapshotSettings": {"ExcludeIndexes": true},
	"LocalSettings": {"FolderPath": "/continuous"}, "MentorNode": %q, "PinToMentorNode": true
}`

// restoreLedger is the restore stage. It appends to the ledger under a continuous backup, and
// restores the database to a random time between two of those transactions. The copy must have only
// complete transactions, and working atomic guards.
func (sim *simulation) restoreLedger(size int) {
	// A draining node runs no tasks, and its replica may start to move at any time.
	ctx, first := sim.t.Context(), sim.nodes[0].current()
	for _, n := range first.Cluster().State().Nodes {
		sim.must("resume the node, which may have been drained", first.Membership().Resume(ctx, "", n.Tag))
	}
	sim.awaitGroups()

	replicas := sim.replicaNodes(size)
	randomSession := func() session { return session{sim, replicas[sim.rand.IntN(len(replicas))].current(), dbName} }
	randomSession().appendToLedger()

	proc := randomSession().proc
	task, err := backupdef.Parse(fmt.Appendf(nil, continuousBackup, proc.NodeTag()))
	sim.must("parse the backup task", err)
	created, err := proc.Backups().Put(ctx, dbName, task, backups.ChangeOptions{ByOperator: true})
	sim.must("create the backup task", err)
	ref := taskconfig.Ref{ID: created.ID}
	sim.awaitBackup(proc, ref, time.Time{})

	var restorePoint time.Time
	var minLength int
	for i, chosen := 0, sim.rand.IntN(3); i < 4; i++ {
		session{sim, proc, dbName}.appendToLedger()
		sleep(time.Duration(1+sim.rand.IntN(200)) * time.Millisecond)
		if i == chosen {
			restorePoint, minLength = time.Now().Add(proc.node.skew), sim.model.ledgerLength
			sleep(time.Millisecond)
		}
	}
	sim.awaitBackup(proc, ref, restorePoint)

	const name = "copy"
	source := restore.Source{BackupLocation: "/continuous", PointInTime: restorePoint.UTC().Format(time.RFC3339Nano)}
	if sim.consistency.encrypted {
		source.BackupEncryptionSettings.Key = base64.StdEncoding.EncodeToString(databaseKey[:])
	}
	id, err := proc.Backups().StartRestore(ctx, backups.RestoreRequest{Source: source, DatabaseName: name, SkipIndexes: true})
	sim.must("start the restore", err)
	sim.waitUntil("the restore ends", convergeTimeout, func() string {
		status, err := proc.Operations().Status("", id)
		sim.must("restore", errors.Join(err, status.Err))
		if status.State == operation.InProgress {
			return "the restore is in progress"
		}
		return ""
	})
	restored := session{sim, proc, name}
	restored.checkAtomic(minLength)
	restored.checkGuards(ledgerHead)
	restored.checkGuards(ledgerEntry(1))
	sim.log.coverage[restoreStage]++

	_, err = proc.Backups().Delete(ctx, dbName, ref, backups.ChangeOptions{ByOperator: true})
	sim.must("delete the backup task", err)
	_, err = proc.Propose(ctx, "", state.DeleteDatabases{Names: []string{name}, HardDelete: true})
	sim.must("delete the copy", err)
}

// awaitBackup waits until a task has a full backup, and can restore to a time after restorePoint.
func (sim *simulation) awaitBackup(proc *process, ref taskconfig.Ref, restorePoint time.Time) {
	sim.waitUntil("the backup is in its target", 2*convergeTimeout, func() string {
		backups, err := proc.Backups().Status(sim.t.Context(), dbName)
		sim.must("list the backups", err)
		task, err := backups.Find(ref)
		sim.must("find the backup task", err)
		for _, target := range task.Status.Targets {
			if target.LastFull != nil && target.UnprotectedFor == 0 && target.RestorableUntil.After(restorePoint) {
				return ""
			}
		}
		return fmt.Sprintf("the task is %s with %+v", task.JobStatus.State, task.Status)
	})
}

// chooseSurvivor chooses and prepares the node from which the cluster is recovered. loggedLength is
// the number of ledger transactions that the node's Raft log is certain to have.
//
// With at least three replicas, chooseSurvivor picks a follower, cuts the leader's link to it, and
// commits more transactions. The survivor's log then lacks the last transactions, although their
// documents may reach the node by replication. A node that can no longer follow the log after the
// rollback stage is always chosen, and needs no cut.
func (sim *simulation) chooseSurvivor(replicas []*node) (survivor *node, loggedLength int) {
	survivor = sim.failedLogNode
	if survivor == nil {
		survivor = replicas[sim.rand.IntN(len(replicas))]
		session{sim, survivor.current(), dbName}.appendToLedger()
	}
	loggedLength = sim.model.ledgerLength
	leader := slices.IndexFunc(replicas, func(n *node) bool {
		return n.current().Cluster().Leadership().Leader == n.current().NodeTag()
	})
	if leader < 0 || len(replicas) < 3 {
		return survivor, loggedLength
	}
	if survivor == replicas[leader] {
		survivor = replicas[(leader+1)%len(replicas)]
		// waits until this node has applied the transaction above
		session{sim, survivor.current(), dbName}.load(ledgerHead)
	}
	if survivor != sim.failedLogNode {
		sim.network.CutLink(replicas[leader].address, survivor.address)
	}
	for range 4 + sim.rand.IntN(4) {
		session{sim, replicas[leader].current(), dbName}.appendToLedger()
	}
	sleep(time.Duration(sim.rand.IntN(2000)) * time.Millisecond)
	return survivor, loggedLength
}

// recoverCluster is the recovery stage. It destroys all nodes but one, and recovers the cluster
// from that node. It checks that the survivor has every ledger transaction that was in its log, and
// that atomic guards still work.
func (sim *simulation) recoverCluster(size int) {
	replicas := sim.replicaNodes(size)
	if len(replicas[0].current().Cluster().State().Nodes) < 2 {
		return
	}
	survivor, loggedLength := sim.chooseSurvivor(replicas)
	sim.recoverFrom(survivor)

	s := session{sim, survivor.current(), dbName}
	for n := 1; n <= loggedLength; n++ {
		if document, value := s.entryParts(n); !document || !value {
			sim.reportViolation(partialTransaction, "of transaction %d, the survivor has: document %t, value %t; want both", n, document, value)
		}
	}
	s.checkGuards(ledgerHead)
	s.checkGuards(ledgerEntry(sim.model.ledgerLength))
	s.checkGuards(ledgerEntry(1))
	const fresh = "ledger/recovered"
	if !s.save(fresh, 1, "") {
		sim.reportViolation(brokenGuard, "%s does not exist, and cannot be created", fresh)
	}
	if survivor == sim.failedLogNode {
		sim.model.forgetWrites() // The survivor has nothing from after its rollback.
	}
	sim.checkStrictService(survivor)
	sim.log.coverage[recoveryStage]++
}

// recoverFrom cuts the power of all nodes, and starts one of them as the only node of the cluster.
func (sim *simulation) recoverFrom(survivor *node) {
	for _, n := range sim.nodes {
		n.kill(memfs.CrashModes()[sim.rand.IntN(len(memfs.CrashModes()))], sim.rand.Uint64())
	}
	sim.network.HealAll()
	options := cluster.Options{
		FS:     survivor.disk,
		Dir:    dataDir,
		Now:    func() time.Time { return time.Now().Add(survivor.skew) },
		Rand:   rand.New(rand.NewPCG(sim.seed, 11)),
		Logger: sim.logger(survivor),
	}
	plan, err := server.RecoverCluster(options, true)
	sim.must("recover the cluster", err)
	sim.tracef("%s is recovered at Raft index %d", survivor.address, plan.Index)
	sim.log.reset()
	survivor.start()
}
