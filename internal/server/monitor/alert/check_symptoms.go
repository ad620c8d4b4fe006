package alert

import (
	"slices"
	"time"

	"github.com/rookerydb/rookery/internal/server/monitor/metrics"
)

func checkDatabaseUnavailable(e *evaluation) {
	unavailable := e.all(metrics.DatabaseUnavailable)
	isStarting := func(peer metrics.Series) bool { return e.isStarting(metrics.PeerUp, peer.Labels) }
	if len(unavailable) == 0 || slices.ContainsFunc(e.all(metrics.PeerUp), isStarting) {
		return
	}
	for _, s := range unavailable {
		e.report(s.Labels[0], "", "Database %s %s.", s.Labels[0], s.Note)
	}
}

func checkLogStuck(e *evaluation) {
	for _, s := range e.all(metrics.ClusterLogStuck) {
		e.report("", "", "Node %s does not follow the cluster's log%s", e.node, detail(s.Note))
	}
	for _, s := range e.all(metrics.DatabaseLogStuck) {
		e.report(s.Labels[0], "", "Database %s on node %s fails to apply committed transactions%s", s.Labels[0], e.node, detail(s.Note))
	}
}

func checkReplicaBehind(e *evaluation) {
	for _, s := range e.all(metrics.ReplicaState) {
		if db := s.Labels[0]; s.Labels[1] == "Behind" {
			e.report(db, "", "The replica of %s on node %s is behind%s", db, e.node, detail(s.Note))
		}
	}
}

func checkReplicasDiffer(e *evaluation) {
	for _, s := range e.above(metrics.ReplicaDifferences, 0) {
		e.report(s.Labels[0], "", "The replicas of %s have %s.", s.Labels[0], count(s.Value, "difference"))
	}
}

// checkRequestsFailing uses a window that is shorter than its hold, so one burst raises no alert.
func checkRequestsFailing(e *evaluation) {
	const window, failuresMin, shareMin = 20 * time.Second, 3, 0.02
	failed := e.increase(metrics.RequestsRefusedTotal, e.get(metrics.RequestsRefusedTotal), window)
	var total float64
	for _, s := range e.above(metrics.RequestsTotal, 0) {
		// Probes fail on purpose, and streams count as failed if their clients leave.
		if class := s.Labels[0]; class == "other" || class == "stream" || class == "admin" {
			continue
		}
		n := e.increase(metrics.RequestsTotal, s, window)
		if total += n; s.Labels[1] == "5xx" {
			failed += n
		}
	}
	if failed >= failuresMin && failed >= shareMin*total {
		e.report("", "", "%.0f%% of the requests to node %s fail or are refused.", 100*failed/max(total, failed), e.node)
	}
}

func checkCredentialExpiring(e *evaluation) {
	for _, s := range e.all(metrics.CredentialExpiry) {
		e.report("", "", "Clients of node %s use credentials that expire from %s on%s", e.node, formatTimestamp(s.Value), detail(s.Note))
	}
}

func checkTelemetryFailing(e *evaluation) {
	for _, s := range e.all(metrics.TelemetryFailing) {
		e.report("", "", "Node %s fails to export telemetry%s", e.node, detail(s.Note))
	}
}
