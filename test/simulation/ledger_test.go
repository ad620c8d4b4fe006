package simulation_test

import (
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
	w        *world
	l        *process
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
	s.w.must("load "+id, s.l.ClusterTx().View(s.w.t.Context(), s.database, []string{id}, new(database.SnapshotHold), read))
	return version, vector
}

// commit runs a transaction, and reports whether it was acknowledged. It returns false for a
// concurrency conflict.
func (s session) commit(cmd values.Transaction, seen ...string) bool {
	cmd.Name = s.database
	_, _, err := s.l.ClusterTx().Transact(s.w.t.Context(), "", cmd, seen)
	s.w.tracef("%s: transaction on %s of %s, seen %q: %v", s.l.node.address, cmd.Documents[0].ID, s.database, seen, err)
	if errors.As(err, new(*values.TransactionConflictError)) || errors.As(err, new(*clustertx.StaleDocumentError)) {
		return false
	}
	s.w.must("commit a transaction", err)
	return true
}

func ledgerWrite(id string, version int) values.DocumentWrite {
	return values.DocumentWrite{ID: id, Document: fmt.Appendf(nil, `{"v":%d,"@metadata":{"@collection":"Ledger"}}`, version)}
}

// save writes a document over the version with the change vector seen, or creates it if seen is
// empty. It reports whether that was acknowledged, and if so checks that it was applied.
func (s session) save(id string, version int, seen string) bool {
	if !s.commit(values.Transaction{Documents: []values.DocumentWrite{ledgerWrite(id, version)}}, seen) {
		return false
	}
	if got, _ := s.load(id); got != version {
		s.w.violate(unappliedSave, "%s of %s has version %d, want %d", id, s.database, got, version)
	}
	return true
}

// appendToLedger commits the next transaction of the ledger.
func (s session) appendToLedger() {
	n := s.w.model.ledgerLength + 1
	_, seen := s.load(ledgerHead)
	cmd := values.Transaction{
		Documents: []values.DocumentWrite{ledgerWrite(ledgerHead, n), ledgerWrite(ledgerEntry(n), n)},
		Exchanges: []values.ExchangeWrite{{Key: ledgerEntry(n), Value: fmt.Appendf(nil, `{"Object":%d}`, n)}},
	}
	if !s.commit(cmd, seen, "") {
		s.w.t.Fatalf("transaction %d of the ledger conflicts, although there is no other writer", n)
	}
	s.w.model.ledgerLength = n
}

// entryParts reports which parts of the ledger's transaction n the database has.
func (s session) hasEntry(n int) (document, value bool) {
	version, _ := s.load(ledgerEntry(n))
	err := s.l.ClusterTx().ReadValues(s.w.t.Context(), s.database, func(v *values.View) (err error) {
		_, value, err = v.Get(ledgerEntry(n))
		return err
	})
	s.w.must("read a compare-exchange value", err)
	return version == n, value
}

// checkAtomic checks that the database has all parts of the first n transactions of the ledger and
// nothing of the others, for some n of at least minLength.
func (s session) checkAtomic(minLength int) {
	head, _ := s.load(ledgerHead)
	if head < minLength {
		s.w.violate(splitTransaction, "the ledger of %s ends at %d, want at least %d", s.database, head, minLength)
	}
	for n := 1; n <= s.w.model.ledgerLength; n++ {
		if document, value := s.hasEntry(n); document != (n <= head) || value != (n <= head) {
			s.w.violate(splitTransaction, "the ledger of %s ends at %d; of transaction %d it has: document %t, value %t",
				s.database, head, n, document, value)
		}
	}
}

// checkGuards checks that transactions on an existing document succeed and fail as they should.
func (s session) checkGuards(id string) {
	version, first := s.load(id)
	if first == "" {
		return
	}
	if s.w.rand.IntN(2) == 0 && s.save(id, version+100, "") {
		s.w.violate(brokenGuard, "%s of %s exists, and was created again", id, s.database)
		return
	}
	if s.w.rand.IntN(2) == 0 {
		if !s.save(id, version+200, first) {
			s.w.violate(brokenGuard, "%s of %s cannot be saved over its current version", id, s.database)
			return
		}
	} else {
		if !s.commit(values.Transaction{Documents: []values.DocumentWrite{{ID: id}}}, first) {
			s.w.violate(brokenGuard, "%s of %s cannot be deleted at its current version", id, s.database)
			return
		}
		if _, vector := s.load(id); vector != "" {
			s.w.violate(unappliedSave, "%s of %s was deleted, and still exists", id, s.database)
		}
	}
	if s.save(id, version+300, first) {
		s.w.violate(brokenGuard, "%s of %s was saved over a version that it no longer has", id, s.database)
	}
}

const continuousBackup = `{
	"Name": "continuous", "BackupType": "Snapshot", "Continuous": true, "SkipDrill": true,
	"FullBackupFrequency": "0 0 1 7 *", "SnapshotSettings": {"ExcludeIndexes": true},
	"LocalSettings": {"FolderPath": "/continuous"}, "MentorNode": %q, "PinToMentorNode": true
}`

// restoreLedger appends to the ledger under a continuous backup, and restores the database to a
// random time in between. The copy must have only complete transactions, and working atomic guards.
func (w *world) restoreLedger(size int) {
	ctx, replicas := w.t.Context(), w.replicaNodes(size)
	randomSession := func() session { return session{w, replicas[w.rand.IntN(len(replicas))].current(), dbName} }
	randomSession().appendToLedger()

	l := randomSession().l
	w.must("resume the node", l.Membership().Resume(ctx, "", l.NodeTag()))
	task, err := backupdef.Parse(fmt.Appendf(nil, continuousBackup, l.NodeTag()))
	w.must("parse the backup task", err)
	created, err := l.Backups().Put(ctx, dbName, task, backups.ChangeOptions{ByOperator: true})
	w.must("create the backup task", err)
	ref := taskconfig.Ref{ID: created.ID}
	w.awaitBackup(l, ref, time.Time{})

	var point time.Time
	var minLength int
	for i, chosen := 0, w.rand.IntN(3); i < 4; i++ {
		session{w, l, dbName}.appendToLedger()
		pause(time.Duration(1+w.rand.IntN(200)) * time.Millisecond)
		if i == chosen {
			point, minLength = time.Now().Add(l.node.skew), w.model.ledgerLength
			pause(time.Millisecond)
		}
	}
	w.awaitBackup(l, ref, point)

	const name = "copy"
	source := restore.Source{BackupLocation: "/continuous", PointInTime: point.UTC().Format(time.RFC3339Nano)}
	id, err := l.Backups().StartRestore(ctx, backups.RestoreRequest{Source: source, DatabaseName: name, SkipIndexes: true})
	w.must("start the restore", err)
	w.waitUntil("the restore ends", convergeTimeout, func() string {
		status, err := l.Operations().Status("", id)
		w.must("restore", errors.Join(err, status.Err))
		if status.State == operation.InProgress {
			return "the restore is in progress"
		}
		return ""
	})
	restored := session{w, l, name}
	restored.checkAtomic(minLength)
	restored.checkGuards(ledgerHead)
	restored.checkGuards(ledgerEntry(1))
	w.log.seen[restoreStage]++

	_, err = l.Backups().Delete(ctx, dbName, ref, backups.ChangeOptions{ByOperator: true})
	w.must("delete the backup task", err)
	_, err = l.Propose(ctx, "", state.DeleteDatabases{Names: []string{name}, HardDelete: true})
	w.must("delete the copy", err)
}

// awaitBackup waits until a task has a full backup, and can restore to a time after point.
func (w *world) awaitBackup(l *process, ref taskconfig.Ref, point time.Time) {
	w.waitUntil("the backup is in its target", 2*convergeTimeout, func() string {
		backups, err := l.Backups().Status(w.t.Context(), dbName)
		w.must("list the backups", err)
		task, err := backups.Find(ref)
		w.must("find the backup task", err)
		for _, to := range task.Status.Targets {
			if to.LastFull != nil && to.UnprotectedFor == 0 && to.RestorableUntil.After(point) {
				return ""
			}
		}
		return fmt.Sprintf("the task is %s with %+v", task.Task.State, task.Status)
	})
}

// chooseSurvivor returns the node from which the cluster is recovered, and the number of ledger
// transactions that its Raft log is certain to have. If there are three replicas, that log lacks
// the last transactions, although their documents may reach the node by replication.
func (w *world) chooseSurvivor(replicas []*node) (survivor *node, logged int) {
	survivor = w.failedLog
	if survivor == nil {
		survivor = replicas[w.rand.IntN(len(replicas))]
		session{w, survivor.current(), dbName}.appendToLedger()
	}
	logged = w.model.ledgerLength
	leader := slices.IndexFunc(replicas, func(n *node) bool {
		return n.current().Cluster().Leadership().Leader == n.current().NodeTag()
	})
	if leader < 0 || len(replicas) < 3 {
		return survivor, logged
	}
	if survivor == replicas[leader] {
		survivor = replicas[(leader+1)%len(replicas)]
		session{w, survivor.current(), dbName}.load(ledgerHead) // waits for the transaction above
	}
	if survivor != w.failedLog {
		w.network.CutLink(replicas[leader].address, survivor.address)
	}
	for range 4 + w.rand.IntN(4) {
		session{w, replicas[leader].current(), dbName}.appendToLedger()
	}
	pause(time.Duration(w.rand.IntN(2000)) * time.Millisecond)
	return survivor, logged
}

// recoverCluster destroys all nodes but one, and recovers the cluster from that node.
func (w *world) recoverCluster(size int) {
	replicas := w.replicaNodes(size)
	if len(replicas[0].current().Cluster().State().Nodes) < 2 {
		return
	}
	survivor, logged := w.chooseSurvivor(replicas)
	for _, n := range w.nodes {
		n.kill(memfs.CrashModes()[w.rand.IntN(len(memfs.CrashModes()))], w.rand.Uint64())
	}
	w.network.HealAll()
	options := cluster.Options{
		FS:     survivor.disk,
		Dir:    dataDir,
		Now:    func() time.Time { return time.Now().Add(survivor.skew) },
		Rand:   rand.New(rand.NewPCG(w.seed, 11)),
		Logger: w.logger(survivor),
	}
	plan, err := server.RecoverCluster(options, true)
	w.must("recover the cluster", err)
	w.tracef("%s is recovered at index %d", survivor.address, plan.Index)
	w.log.reset()
	survivor.start()

	s := session{w, survivor.current(), dbName}
	for n := 1; n <= logged; n++ {
		if document, value := s.hasEntry(n); !document || !value {
			w.violate(splitTransaction, "of transaction %d, the survivor has: document %t, value %t", n, document, value)
		}
	}
	s.checkGuards(ledgerHead)
	s.checkGuards(ledgerEntry(w.model.ledgerLength))
	s.checkGuards(ledgerEntry(1))
	const fresh = "ledger/recovered"
	if !s.save(fresh, 1, "") {
		w.violate(brokenGuard, "%s does not exist, and cannot be created", fresh)
	}
	w.log.seen[recoveryStage]++
}
