package alert

import (
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

func checkDiskFull(e *evaluation) {
	for _, s := range e.above(metrics.DatabaseDiskFull, 0) {
		db := s.Labels[0]
		e.report(db, "", "Database %s on node %s refuses writes because the disk is full%s", db, e.node, detail(s.Note))
	}
}

func checkDatabaseFailed(e *evaluation) {
	for _, s := range e.all(metrics.DatabaseUp) {
		if db := s.Labels[0]; s.Value == 0 {
			e.report(db, "", "Database %s has failed on node %s%s", db, e.node, detail(s.Note))
		}
	}
}

func checkDataDamaged(e *evaluation) {
	for _, s := range e.all(metrics.SystemDamaged) {
		e.report("", "", "The directory System of node %s is damaged%s", e.node, detail(s.Note))
	}
	for _, s := range e.all(metrics.ReplicaState) {
		if db := s.Labels[0]; s.Labels[1] == "Damaged" {
			e.report(db, "", "The replica of %s on node %s is damaged; %s.", db, e.node, s.Note)
		}
	}
	for _, s := range e.above(metrics.DatabaseChecksumFailuresTotal, 0) {
		db := s.Labels[0]
		if e.isSet(metrics.ReplicaState, db, "Damaged") {
			continue
		}
		e.report(db, "", "%s of database %s on node %s found damaged data%s", count(s.Value, "read"), db, e.node, detail(s.Note))
	}
}

func checkConflicts(e *evaluation) {
	for _, s := range e.above(metrics.DatabaseConflicts, 0) {
		db := s.Labels[0]
		e.report(db, "", "Database %s has %s with an unresolved conflict.", db, count(s.Value, "document"))
	}
}

func checkSpaceHeldBack(e *evaluation) {
	for _, s := range e.above(metrics.DatabaseHeldBackBytes, 0) {
		db := s.Labels[0]
		if limit, ok := e.find(metrics.DatabaseHeldBackLimit, db); ok && s.Value > limit.Value/2 {
			e.report(db, "", "A reader of database %s on node %s holds back %s of the allowed %s%s",
				db, e.node, formatBytes(s.Value), formatBytes(limit.Value), detail(s.Note))
		}
	}
}

func checkIndexErrors(e *evaluation) {
	for _, s := range e.all(metrics.IndexState) {
		if db, index := s.Labels[0], s.Labels[1]; s.Labels[2] == "Error" {
			note := e.get(metrics.IndexErrorsTotal, db, index).Note
			e.report(db, index, "Index %s of database %s has stopped with an error%s", index, db, detail(note))
		}
	}
	for _, s := range e.above(metrics.IndexErrorsTotal, 0) {
		db, index := s.Labels[0], s.Labels[1]
		if n := e.increase(metrics.IndexErrorsTotal, s, 5*time.Minute); n > 0 && e.shouldIndex(db, index) {
			e.report(db, index, "Index %s of database %s had %s in 5 minutes%s", index, db, count(n, "error"), detail(s.Note))
		}
	}
}

func checkIndexStale(e *evaluation) {
	for _, s := range e.above(metrics.IndexLagSeconds, 0) {
		db, index := s.Labels[0], s.Labels[1]
		position, ok := e.find(metrics.IndexPosition, db, index)
		if !ok || !e.shouldIndex(db, index) {
			continue
		}
		reason := "makes no progress"
		if e.isSet(metrics.IndexState, db, index, "Paused") {
			reason = "is paused"
		}
		f := e.report(db, index, "Index %s of database %s on node %s %s, and has been behind for %s.",
			index, db, e.node, reason, formatSeconds(s.Value))
		f.setPosition(position.Value)
	}
}

// shouldIndex reports whether an index is expected to follow the documents. A pending index waits
// for its turn in a rolling deployment.
func (e *evaluation) shouldIndex(db, index string) bool {
	for _, state := range [...]string{"Disabled", "Error", "Pending"} {
		if e.isSet(metrics.IndexState, db, index, state) {
			return false
		}
	}
	return true
}

func checkTaskFailing(e *evaluation) {
	for _, s := range e.all(metrics.TaskState) {
		db, kind, task, state := s.Labels[0], s.Labels[1], s.Labels[2], s.Labels[3]
		switch {
		case kind == "Backup": // BackupFailed covers it
		case state == "Failing":
			e.report(db, taskSubject(s), "The %s task %q of database %s is failing%s", kind, task, db, detail(s.Note))
		case state == "Stopped":
			e.report(db, taskSubject(s), "No node can run the %s task %q of database %s%s", kind, task, db, detail(s.Note))
		}
	}
}

func checkTaskBehind(e *evaluation) {
	for _, s := range e.above(metrics.TaskLagItems, 0) {
		db, kind, task := s.Labels[0], s.Labels[1], s.Labels[2]
		if !isContinuous(kind) || e.isSet(metrics.TaskState, db, kind, task, "Paused") {
			continue
		}
		f := e.report(db, taskSubject(s), "The %s task %q of database %s makes no progress, with %s waiting.",
			kind, task, db, count(s.Value, "change"))
		f.setPosition(e.get(metrics.TaskProcessedTotal, db, kind, task).Value)
		// A task whose filter matches nothing processes no items, but its backlog stays fresh.
		age, ok := e.find(metrics.TaskLagSeconds, db, kind, task)
		f.marginal = ok && age.Value < 2
	}
}

// isContinuous reports whether a kind of task should process changes as they arrive. The other
// kinds can wait on purpose: for a schedule, a replication delay, or a sink that is often offline.
func isContinuous(kind string) bool {
	switch kind {
	case "Subscription", "RavenEtl", "SqlEtl", "ElasticSearchEtl", "QueueEtl", "EmbeddingsGeneration", "QueueSink":
		return true
	}
	return false
}

func checkDeadLetters(e *evaluation) {
	for _, s := range e.above(metrics.TaskDeadLetters, 0) {
		db, kind, task := s.Labels[0], s.Labels[1], s.Labels[2]
		e.report(db, taskSubject(s), "The %s task %q of database %s has %s.", kind, task, db, count(s.Value, "dead letter"))
	}
}

// taskSubject returns the kind and the name of a task. Tasks of different kinds may share a name.
func taskSubject(s metrics.Series) string { return s.Labels[1] + "/" + s.Labels[2] }

func checkBackupFailed(e *evaluation) {
	for _, s := range e.above(metrics.BackupWarning, 0) {
		db, kind := s.Labels[0], s.Labels[1]
		if kind == "NoSchedule" { // NoBackup covers it
			continue
		}
		age := "no backup has succeeded yet"
		if last := e.get(metrics.BackupLastSuccess, db).Value; last > 0 {
			age = "the last success was " + formatSeconds(max(e.secondsSince(last), 0)) + " ago"
		}
		e.report(db, kind, "The backups of database %s have a problem (%s)%s", db, age, detail(s.Note))
	}
}

func checkNoBackup(e *evaluation) {
	required, ok := e.find(metrics.BackupRequired)
	if !ok {
		return
	}
	for _, s := range e.all(metrics.BackupTasks) {
		db := s.Labels[0]
		if s.Value > 0 || !e.isSet(metrics.DatabaseDocuments, db) {
			continue
		}
		f := e.report(db, "", "Database %s has documents, but no enabled backup task.", db)
		if required.Value == 0 {
			f.Severity = Hint
		}
	}
}

func checkHint(e *evaluation) {
	for _, s := range e.all(metrics.HintOccurrences) {
		if Name(s.Labels[0]) == e.rule.Name {
			e.report(s.Labels[1], "", "%s", s.Note)
		}
	}
}
