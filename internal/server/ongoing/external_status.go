package ongoing

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/job"
	"github.com/rookerydb/rookery/internal/tasks/replication"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

// peers returns this node's status of the remote databases with which the task has replicated.
func (bound boundTask) peers() []replication.PeerStatus {
	if bound.replica == nil {
		return nil
	}
	return bound.replica.Links.Peers(linkName(bound.def))
}

// sendsChanges reports whether the task sends changes to another cluster.
func (bound boundTask) sendsChanges() bool {
	link, _ := externalLink(bound.def)
	return link.Sends
}

// redactedTarget returns the settings of the task's connection string with masks in place of
// secrets, or the zero value if the connection string does not exist.
func (bound boundTask) redactedTarget() connection.RavenSettings {
	stored, ok := bound.record.ConnectionString(bound.def.ConnectionString)
	if !ok {
		return connection.RavenSettings{}
	}
	return RedactedConnection(bound.record, stored).RavenSettings
}

// linkLag returns the lag of the remote database that is furthest behind. A sink that only receives
// cannot know its own lag.
func linkLag(bound boundTask, _ string) (job.Lag, error) {
	if !bound.sendsChanges() {
		return job.Lag{}, errNoLag
	}
	var worst replication.Lag
	for _, p := range bound.peers() {
		worst.Items = max(worst.Items, p.Lag.Items)
		worst.Duration = max(worst.Duration, bound.replica.Links.LagAge(p.AcknowledgedEtag, p.Lag))
	}
	lag := job.Lag{Items: worst.Items}
	if worst.Items > 0 {
		lag.Since = bound.service.now().Add(-worst.Duration)
	}
	return lag, nil
}

// activeLink returns the details of a task's connection; ok is false if the task is not connected.
// Details that a previous owner has saved do not count.
func activeLink(status job.TaskStatus) (link linkDetails, ok bool) {
	link = parseLinkDetails(status.Progress.Details)
	return link, status.State == job.Active && link.From != "" && link.From == status.Owner.Tag
}

// addLinkDetails is the Details hook of external replications and sinks. It notes where a connected
// task is connected, reports a task that runs without a connection as Idle, and adds the time of
// the next attempt for a task that is retrying.
func addLinkDetails(bound boundTask, status job.TaskStatus, details *Details) {
	var notes []string
	switch link, ok := activeLink(status); {
	case ok:
		notes = append(notes, fmt.Sprintf("Connected to %s (node %s).", link.Known.Last, link.To))
		if sink, err := repldef.ParseSink(bound.def.Definition); err == nil && link.Mode != 0 && link.Mode != sink.Mode {
			notes = append(notes, fmt.Sprintf("The hub allows only %s.", link.Mode))
		}
	case details.Status == Running:
		details.Status = Idle
	case details.Status == Retrying && bound.replica != nil:
		// only the owner knows the time of the next attempt
		if nextAttempt, ok := bound.replica.external.nextAttempt.Load(bound.def.Key); ok {
			details.NextTry, _ = nextAttempt.(time.Time)
		}
	}
	bound.addPeerDetails(bound.peers(), notes, details)
}

// addHubDetails is the Details hook of hubs. It notes how many sinks are connected to this node,
// and reports a running hub as Idle if there are none. Sinks on other nodes do not count.
func addHubDetails(bound boundTask, _ job.TaskStatus, details *Details) {
	peers, connectedCount := bound.peers(), 0
	for _, p := range peers {
		if p.Connected {
			connectedCount++
		}
	}
	if connectedCount == 0 && details.Status == Running {
		details.Status = Idle
	}
	bound.addPeerDetails(peers, []string{fmt.Sprintf("Sinks connected to node %s: %d.", bound.service.cluster.Tag(), connectedCount)}, details)
}

// addPeerDetails sets details.HeldTombstones to the largest number of tombstones that are retained
// for any of peers. It sets details.Note to notes, followed by a warning if a peer has missed
// deletions or may miss them.
func (bound boundTask) addPeerDetails(peers []replication.PeerStatus, notes []string, details *Details) {
	if bound.replica != nil && bound.sendsChanges() {
		details.HeldTombstones = new(int64)
		for _, p := range peers {
			*details.HeldTombstones = max(*details.HeldTombstones, p.HeldTombstones)
		}
	}
	if i := slices.IndexFunc(peers, func(p replication.PeerStatus) bool { return p.MissedDeletes }); i >= 0 {
		notes = append(
			notes,
			fmt.Sprintf("Database %q was away for so long that it has missed deletes, and may keep documents that are gone here.",
				peers[i].Database),
		)
	} else if slices.ContainsFunc(peers, func(p replication.PeerStatus) bool { return p.OverTombstoneLimit }) {
		notes = append(notes, "The other side is so far behind that no tombstones are held for it any more.")
	}
	details.Note = strings.Join(notes, " ")
}

// addLinkProperties adds the properties of GET /task that external replications and sinks share. A
// task that runs but is not connected is reported as NotActive instead of Active.
func addLinkProperties(status job.TaskStatus, properties map[string]any) {
	switch link, ok := activeLink(status); {
	case ok:
		properties["DestinationUrl"] = link.Known.Last
	case properties["TaskConnectionStatus"] == "Active":
		properties["TaskConnectionStatus"] = "NotActive"
		fallthrough
	default:
		properties["DestinationUrl"] = nil
	}
}

func addExternalReplicationProperties(bound boundTask, status job.TaskStatus, properties map[string]any) {
	addLinkProperties(status, properties)
	definition, _ := repldef.ParseExternal(bound.def.Definition) // validated when the task was put
	properties["DelayReplicationFor"] = timeSpan(definition.Delay.Duration())
}

func addSinkProperties(bound boundTask, status job.TaskStatus, properties map[string]any) {
	addLinkProperties(status, properties)
	definition, _ := repldef.ParseSink(bound.def.Definition) // validated when the task was put
	properties["HubName"], properties["HubDefinitionName"], properties["Mode"], properties["AccessName"] = definition.HubName, definition.HubName, definition.Mode, definition.AccessName
	properties["AllowedHubToSinkPaths"], properties["AllowedSinkToHubPaths"], properties["CertificatePublicKey"] = definition.HubToSink, definition.SinkToHub, nil
	if pair, err := bound.sinkCertificate(); err == nil {
		properties["CertificatePublicKey"] = base64.StdEncoding.EncodeToString(pair.Leaf.Raw)
	}
}

func addHubProperties(bound boundTask, _ job.TaskStatus, properties map[string]any) {
	definition, _ := repldef.ParseHub(bound.def.Definition) // validated when the task was put
	properties["Mode"] = definition.Mode
	properties["DelayReplicationFor"] = timeSpan(definition.Delay.Duration())
	properties["DestinationUrl"] = nil
	properties["DestinationDatabase"] = nil
}
