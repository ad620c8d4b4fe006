package clusterdata

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/changevector"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/cluster/values"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/bundle"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/storage/crypt"
	"github.com/rookerydb/rookery/internal/tasks/deadletter"
)

// Limits on the compare-exchange values that one cluster command writes.
const (
	valuesCountMax = 1024
	valuesBytesMax = 1 << 20
)

// ApplyOptions describes the database that is being restored. The database has its documents and an
// empty record, and none of its tasks is running.
type ApplyOptions struct {
	Cluster Cluster
	DB      *database.DB
	// Keys returns the keys that encrypt the saved positions (progress) of tasks, and Random
	// supplies the nonces. Apply wipes each result of Keys after one use. Keys is nil if the
	// database is not encrypted.
	Keys   func() *crypt.ExternalKeys
	Random io.Reader
	// State supplies this cluster's server-wide analyzers and sorters; nil means none. Any that
	// only the original cluster had are added to the database itself.
	State       *state.State
	SkipIndexes bool
	// Point selects the changes of later captures that are restored; see Data.AddLaterCapture.
	Point Point
	// MayHaveOlderNodes is set if the cluster may have nodes whose build does not support the
	// cluster version state.DurabilityVersion. Apply then does not record that the database
	// contains the original's cluster-wide transactions; see markTransactionsKnown.
	MayHaveOlderNodes bool
}

// Apply writes the data to a restored database. Tasks that were paused stay paused, and backup
// schedules are always paused; pausing the other tasks is up to the caller. The returned notes
// describe for the user how the result differs from the original. After an error the database is
// unusable.
func (d *Data) Apply(ctx context.Context, options ApplyOptions) (notes []string, err error) {
	record, err := options.Cluster.Record()
	if err != nil {
		return nil, err
	}
	a := &applier{Data: d, ApplyOptions: options, databaseName: record.Name, databaseID: record.ID, newTaskIDs: map[uint64]uint64{}}
	for _, step := range [...]struct {
		name string
		run  func(context.Context) error
	}{
		{"documents of cluster-wide transactions", a.takeInventory},
		{"changes up to the restore point", a.rollForward},
		{"cluster-wide transactions", a.restoreTransactions},
		{"write sets", a.reportMissingWriteSets},
		{"position in the original's transactions", a.markTransactionsKnown},
		{"atomic guards", a.restoreGuards},
		{"change feed", a.releaseHolds},
		{"compare-exchange values", a.restoreValues},
		{"identities", a.restoreIdentities},
		{"database record", a.restoreRecord},
		{"server-wide analyzers and sorters", a.restoreAnalyzersAndSorters},
		{"subscriptions", a.restoreSubscriptions},
		{"ETL, queue sinks and replication", a.restoreOngoingTasks},
		{"dead letters", func(ctx context.Context) error { return deadletter.Renumber(ctx, a.DB, a.newTaskIDs) }},
		{"tasks", a.restorePausedTasksAndBackupTasks},
		{"lock mode", a.restoreLockMode},
	} {
		if err := step.run(ctx); err != nil {
			return nil, fmt.Errorf("restore the %s: %w", step.name, err)
		}
	}
	return a.notes, nil
}

// applier holds the state of one call to Data.Apply.
type applier struct {
	*Data
	ApplyOptions
	databaseName, databaseID string
	notes                    []string
	inventory                inventory
	// newTaskIDs maps the ID of each subscription, and the Key of each ongoing task, in the
	// original to its counterpart in the restored database. Dead letters are stored under these
	// numbers, and are renumbered with this map.
	newTaskIDs map[uint64]uint64
}

func (a *applier) addNote(format string, args ...any) {
	a.notes = append(a.notes, fmt.Sprintf(format, args...))
}

// restoreTransactions writes the documents of the cluster-wide transactions that the cluster data
// lists as pending. The compare-exchange values of those transactions are part of the data already.
// The database skips transactions that it has already applied.
func (a *applier) restoreTransactions(ctx context.Context) error {
	list := a.sortedEntries(transactionKind)
	// The keys are decimal numbers in text order, so a stable sort by length gives numeric order.
	slices.SortStableFunc(list, func(a, b entry) int { return cmp.Compare(len(a.Key), len(b.Key)) })
	for i := range list {
		t, err := decode[values.PendingTransaction](&list[i])
		if err != nil {
			return err
		}
		if len(a.head.DecisionID) != changevector.DatabaseIDBytes {
			return &DamagedError{Reason: "its transactions have no ID"}
		}
		if t.WriteSet != nil {
			if err := a.restoreWriteSet(ctx, t.Index, t.WriteSet); err != nil {
				return err
			}
			continue
		}
		cmd := &database.ApplyClusterTx{Tx: docstore.ClusterTx{Index: int64(t.Index), ID: a.head.DecisionID, At: t.At}}
		for _, w := range t.Documents {
			write := database.ClusterTxWrite{ID: w.ID, SaveBefore: w.SaveBefore, Base: w.Base, Serial: w.Serial, Version: w.Version}
			if w.Document != nil {
				if write.Data, err = jsondoc.Parse(w.Document); err != nil {
					return err
				}
			}
			cmd.Writes = append(cmd.Writes, write)
		}
		if err := a.DB.Do(ctx, cmd); err != nil {
			return err
		}
	}
	return nil
}

// releaseHolds removes the change feed consumers of the original's logical backup tasks. A restored
// snapshot inherits them, and they would retain tombstones forever.
func (a *applier) releaseHolds(ctx context.Context) error {
	return a.DB.RemoveConsumers(ctx, bundle.BackupConsumerPrefix, func(string, int64) bool { return true })
}

func (a *applier) restoreValues(ctx context.Context) error {
	list := a.sortedEntries(valueKind)
	for len(list) > 0 {
		cmd, size := values.Transaction{Name: a.databaseName}, 0
		for ; len(list) > 0 && len(cmd.Exchanges) < valuesCountMax &&
			(size == 0 || size+len(list[0].Value) <= valuesBytesMax); list = list[1:] {
			value, err := decode[exchangeValue](&list[0])
			if err != nil {
				return err
			}
			cmd.Exchanges = append(cmd.Exchanges, values.ExchangeWrite{Key: list[0].Key, Value: value.Value, Expires: value.Expires})
			size += len(list[0].Value)
		}
		if err := a.Cluster.Propose(ctx, cmd); err != nil {
			return err
		}
	}
	return nil
}

func (a *applier) restoreIdentities(ctx context.Context) error {
	for _, e := range a.sortedEntries(identityKind) {
		last, err := decode[int64](&e)
		if err == nil {
			err = a.Cluster.Propose(ctx, values.SeedIdentity{Name: a.databaseName, Identity: e.Key, Value: last})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// RecordField returns a property of the original's record, such as Revisions, or nil if it had
// none.
func (d *Data) RecordField(name string) json.RawMessage { return d.get(recordFieldKind, name) }

// restoreRecord restores the properties of the database record, except LockMode, which
// restoreLockMode sets in the last step. Some properties have commands of their own. It adds a
// note for each property that the backup omitted.
func (a *applier) restoreRecord(ctx context.Context) error {
	var commands []state.Command
	fields := map[string]json.RawMessage{}
	for _, e := range a.sortedEntries(recordFieldKind) {
		switch {
		case e.Key == "LockMode" || excludedFields[e.Key] != "" || a.SkipIndexes && slices.Contains(indexFields, e.Key):
		case e.Key == "Settings":
			commands = append(commands, state.PutSettings{Name: a.databaseName, Settings: e.Value})
		case e.Key == state.UniqueProperty: // It sorts after Settings, which make the database strict.
			definitions, err := decode[[]state.UniqueDefinition](&e)
			if err != nil {
				return err
			}
			for _, d := range definitions {
				commands = append(commands, state.AddUniqueConstraint{Name: a.databaseName, DatabaseID: a.databaseID, Definition: d})
			}
		case e.Key == "Client":
			commands = append(commands, state.PutClientConfiguration{Name: a.databaseName, Configuration: e.Value})
		default:
			fields[e.Key] = e.Value
		}
	}
	for _, cmd := range append(commands, state.PutRecordFields{Name: a.databaseName, Fields: state.MustMarshal(fields)}) {
		if err := a.Cluster.Propose(ctx, cmd); err != nil {
			return err
		}
	}
	for _, e := range a.sortedEntries(omittedKind) {
		a.addNote("%s of the database record was not restored: it may contain credentials, so only encrypted backups have it.", e.Key)
	}
	return nil
}

// restoreAnalyzersAndSorters adds to the database each server-wide analyzer and sorter of the
// original's cluster, unless the database or this cluster already has one with that name.
func (a *applier) restoreAnalyzersAndSorters(ctx context.Context) error {
	for _, e := range a.sortedEntries(codeKind) {
		needed, err := decode[map[string]json.RawMessage](&e)
		if err != nil {
			return err
		}
		available := []json.RawMessage{a.RecordField(e.Key)}
		if a.State != nil {
			available = append(available, a.State.Code(nil, state.CodeKind(e.Key)))
		}
		for _, text := range available {
			var existing map[string]json.RawMessage
			_ = json.Unmarshal(text, &existing) // a value that is not an object has no entries
			for existingName := range existing {
				maps.DeleteFunc(needed, func(name string, _ json.RawMessage) bool { return strings.EqualFold(name, existingName) })
			}
		}
		if len(needed) == 0 {
			continue
		}
		if err := a.Cluster.Propose(ctx, state.PutCode{
			Name: a.databaseName, Kind: state.CodeKind(e.Key), Put: state.MustMarshal(needed),
		}); err != nil {
			return err
		}
		a.addNote("Server-wide %s that this cluster lacks now belong to the database: %s.", unicode15.ToLower(e.Key),
			strings.Join(slices.Sorted(maps.Keys(needed)), ", "))
	}
	return nil
}

// restoreSubscriptions recreates the subscriptions at their saved positions. Positions consist of
// change vectors, which every restore preserves.
func (a *applier) restoreSubscriptions(ctx context.Context) error {
	for _, e := range a.sortedEntries(subscriptionKind) {
		def, err := decode[state.Subscription](&e)
		if err != nil {
			return err
		}
		oldID := def.ID
		def.ID, def.Alias, def.Etag = 0, 0, 0
		cmd := state.CreateSubscription{Name: a.databaseName, DatabaseID: a.databaseID, Subscription: def}
		if cmd.Progress, err = a.encryptProgress(def.Task(), a.get(progressKind, e.Key)); err != nil {
			return err
		}
		if err := a.Cluster.Propose(ctx, cmd); err != nil {
			return err
		}
		record, err := a.Cluster.Record()
		if err != nil {
			return err
		}
		created, ok := record.Subscription(def.Name)
		if !ok {
			return &state.SubscriptionMissingError{Name: def.Name}
		}
		a.newTaskIDs[oldID] = created.ID
	}
	return nil
}

// restoreOngoingTasks recreates the ongoing tasks. Like subscriptions, they resume at their saved
// positions, once the user has recreated their connection strings.
func (a *applier) restoreOngoingTasks(ctx context.Context) error {
	for _, e := range a.sortedEntries(ongoingKind) {
		old, err := decode[ongoingTask](&e)
		if err != nil {
			return err
		}
		def := state.OngoingTask{Kind: old.Kind, Name: e.Key, ConnectionString: old.ConnectionString, Definition: old.Definition}
		progress, err := a.encryptProgress(def.Task(), a.get(ongoingProgressKind, e.Key))
		if err != nil {
			return err
		}
		if err := a.Cluster.Propose(ctx, state.PutOngoingTask{
			Name: a.databaseName, DatabaseID: a.databaseID, Task: def, Paused: &old.Paused, Progress: progress, Copied: true,
		}); err != nil {
			return err
		}
		record, err := a.Cluster.Record()
		if err != nil {
			return err
		}
		created, ok := record.OngoingTaskByName(def.Name)
		if !ok {
			return &state.OngoingMissingError{TaskName: def.Task()}
		}
		if a.newTaskIDs[old.Key] = created.Key; def.ConnectionString.Name != "" {
			a.addNote("Task %q needs the connection string %q of type %s, which backups do not contain: create it before you resume the task.",
				def.Name, def.ConnectionString.Name, def.ConnectionString.Type)
		}
	}
	return nil
}

// encryptProgress encrypts the saved position of a task for the restored database. It returns the
// position unchanged if that database is not encrypted.
func (a *applier) encryptProgress(task state.TaskName, progress []byte) ([]byte, error) {
	if a.Keys == nil || len(progress) == 0 {
		return progress, nil
	}
	var nonce [crypt.ExternalNonceBytes]byte
	if _, err := io.ReadFull(a.Random, nonce[:]); err != nil {
		return nil, err
	}
	keys := a.Keys()
	defer keys.Wipe()
	return keys.AppendValue(nil, progress, &nonce, task.AssociatedData()), nil
}

// restorePausedTasksAndBackupTasks pauses the tasks that were paused in the original, and recreates
// its backup tasks, all of them paused.
func (a *applier) restorePausedTasksAndBackupTasks(ctx context.Context) error {
	for _, e := range a.sortedEntries(pausedKind) {
		task, err := decode[state.TaskName](&e)
		if err == nil {
			err = a.Cluster.Propose(ctx, state.ChangeTask{Name: a.databaseName, DatabaseID: a.databaseID, Task: task, Paused: new(true)})
		}
		if err != nil {
			return err
		}
	}
	for _, e := range a.sortedEntries(backupKind) {
		if err := a.Cluster.Propose(ctx, state.PutBackup{
			Name: a.databaseName, DatabaseID: a.databaseID, Backup: state.Backup{Name: e.Key, Definition: e.Value}, Paused: new(true),
		}); err != nil {
			return err
		}
		a.addNote("Backup task %q is disabled: check its targets, enter its credentials and key again if it has any, and save it.", e.Key)
	}
	return nil
}

func (a *applier) restoreLockMode(ctx context.Context) error {
	e := entry{Kind: recordFieldKind, Value: a.RecordField("LockMode")}
	if e.Value == nil {
		return nil
	}
	mode, err := decode[state.LockMode](&e)
	if err != nil || mode == state.Unlock {
		return err
	}
	return a.Cluster.Propose(ctx, state.SetLockMode{Names: []string{a.databaseName}, Mode: mode})
}
