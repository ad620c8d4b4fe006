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
	"github.com/rookerydb/rookery/internal/tasks/replication/definition"
)

// peers returns this node's status of the remote databases with which the task has replicated.
func (o boundTask) peers() []replication.PeerStatus {
	if o.replica == nil {
		return nil
	}
	return o.replica.Links.Peers(linkName(o.def))
}

// sends reports whether the task sends changes to another cluster.
func (o boundTask) sends() bool {
	link, _ := externalLink(o.def)
	return link.Sends
}

func (o boundTask) shownTarget() connection.RavenSettings {
	stored, ok := o.d.ConnectionString(o.def.ConnectionString)
	if !ok {
		return connection.RavenSettings{}
	}
	return RedactedConnection(o.d, stored).RavenSettings
}

// linkLag returns the lag of the remote database that is furthest behind. A sink that only receives
// cannot know its own lag.
func lagOfLink(o boundTask, _ string) (job.Lag, error) {
	if !o.sends() {
		return job.Lag{}, errNoLag
	}
	var most replication.Behind
	for _, p := range o.peers() {
		most.Items, most.For = max(most.Items, p.Behind.Items), max(most.For, p.Behind.For)
	}
	lag := job.Lag{Items: most.Items}
	if most.Items > 0 {
		lag.Since = o.s.now().Add(-most.For)
	}
	return lag, nil
}

// activeLink returns the details of a task's connection; ok is false if the task is not connected.
// Details that a previous owner has saved do not count.
func connected(status job.TaskStatus) (link linkDetails, ok bool) {
	link = parseLinkDetails(status.Progress.Details)
	return link, status.State == job.Active && link.From != "" && link.From == status.Owner.Tag
}

func tellLink(o boundTask, status job.TaskStatus, details *Details) {
	var notes []string
	switch link, ok := connected(status); {
	case ok:
		notes = append(notes, fmt.Sprintf("Connected to %s (node %s).", link.Known.Last, link.To))
		if sink, err := definition.ParseSink(o.def.Definition); err == nil && link.Mode != 0 && link.Mode != sink.Mode {
			notes = append(notes, fmt.Sprintf("The hub allows only %s.", link.Mode))
		}
	case details.Status == Running:
		details.Status = Idle
	case details.Status == Retrying && o.replica != nil:
		// only the owner knows the time of the next attempt
		if at, ok := o.replica.external.nextTry.Load(o.def.Key); ok {
			details.NextTry, _ = at.(time.Time)
		}
	}
	o.tellPeers(o.peers(), notes, details)
}

func tellHub(o boundTask, _ job.TaskStatus, details *Details) {
	peers, here := o.peers(), 0
	for _, p := range peers {
		if p.Connected {
			here++
		}
	}
	if here == 0 && details.Status == Running {
		details.Status = Idle
	}
	o.tellPeers(peers, []string{fmt.Sprintf("Sinks connected to node %s: %d.", o.s.cluster.Tag(), here)}, details)
}

func (o boundTask) tellPeers(peers []replication.PeerStatus, notes []string, details *Details) {
	if o.replica != nil && o.sends() {
		details.HeldTombstones = new(int64)
		for _, p := range peers {
			*details.HeldTombstones = max(*details.HeldTombstones, p.HeldTombstones)
		}
	}
	if i := slices.IndexFunc(peers, func(p replication.PeerStatus) bool { return p.MissedDeletes }); i >= 0 {
		notes = append(
			notes,
			fmt.Sprintf("Database %q was away for so long that it has missed deletes, and may keep documents that are gone here.", peers[i].Database),
		)
	} else if slices.ContainsFunc(peers, func(p replication.PeerStatus) bool { return p.Overdue }) {
		notes = append(notes, "The other side is so far behind that no tombstones are held for it any more.")
	}
	details.Note = strings.Join(notes, " ")
}

// addLinkProperties adds the properties of GET /task that external replications and sinks share.
func addLinkMembers(status job.TaskStatus, members map[string]any) {
	switch link, ok := connected(status); {
	case ok:
		members["DestinationUrl"] = link.Known.Last
	case members["TaskConnectionStatus"] == "Active":
		members["TaskConnectionStatus"] = "NotActive"
		fallthrough
	default:
		members["DestinationUrl"] = nil
	}
}

func addExternalMembers(o boundTask, status job.TaskStatus, members map[string]any) {
	addLinkMembers(status, members)
	def, _ := definition.ParseExternal(o.def.Definition) // validated when the task was put
	members["DelayReplicationFor"] = spanOf(def.Delay.Duration())
}

func addSinkMembers(o boundTask, status job.TaskStatus, members map[string]any) {
	addLinkMembers(status, members)
	def, _ := definition.ParseSink(o.def.Definition) // validated when the task was put
	members["HubName"], members["HubDefinitionName"], members["Mode"], members["AccessName"] = def.HubName, def.HubName, def.Mode, def.AccessName
	members["AllowedHubToSinkPaths"], members["AllowedSinkToHubPaths"], members["CertificatePublicKey"] = def.HubToSink, def.SinkToHub, nil
	if pair, err := o.sinkCertificate(); err == nil {
		members["CertificatePublicKey"] = base64.StdEncoding.EncodeToString(pair.Leaf.Raw)
	}
}

func addHubMembers(o boundTask, _ job.TaskStatus, members map[string]any) {
	def, _ := definition.ParseHub(o.def.Definition) // validated when the task was put
	members["Mode"], members["DelayReplicationFor"], members["DestinationUrl"], members["DestinationDatabase"] = def.Mode, spanOf(def.Delay.Duration()), nil, nil
}
