package api

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/instant"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/tasks/replication/definition"
)

// The routes that define replication between clusters. Those for the certificates of sinks are in replication_access.go.

func (h *handler) putExternalReplication(r *request) error {
	return h.putReplicationTask(r, state.ReplicationKind, "Watcher")
}

func (h *handler) putHub(r *request) error { return h.putReplicationTask(r, state.HubKind, "") }

func (h *handler) putSink(r *request) error {
	return h.putReplicationTask(r, state.SinkKind, "PullReplicationAsSink")
}

// putReplicationTask creates or replaces a task whose definition is the body, or a member of it. Errors do not quote the body, which may have a key.
func (h *handler) putReplicationTask(r *request, kind, member string) error {
	text, err := r.readBody()
	defer clear(text)
	if err != nil {
		return err
	}
	if member != "" {
		if text = memberOf(text, member); len(text) == 0 {
			return &invalidError{what: "the request body", want: `an object with the definition in "` + member + `"`}
		}
		r.auditBody(text)
	}
	change, err := server.ParseOngoing(kind, text)
	if err != nil {
		return err
	}
	if sent := memberOf(text, server.SinkCertificateMember); sent != nil && change.Secrets[server.SinkCertificateMember] == "" {
		change.Secrets[server.SinkCertificateMember] = "" // null removes it, and one that is left out stays
	}
	r.auditReplicationTarget(h.server.Cluster().State(), change.ConnectionString)
	change.RequestID = r.raftRequestID()
	done, err := h.server.PutOngoingTask(r.http.Context(), r.dbName, change)
	if err != nil {
		return err
	}
	return h.tellChangedTask(r, done.ID, done.Index)
}

// memberOf returns a member of a JSON object, in any case; nil if there is none.
func memberOf(text []byte, name string) json.RawMessage {
	var all map[string]json.RawMessage
	_ = json.Unmarshal(text, &all) // what is no object has no members
	for key, value := range all {
		if key == name || all[name] == nil && strings.EqualFold(key, name) {
			return value
		}
	}
	return nil
}

// auditReplicationTarget records where the data goes.
func (r *request) auditReplicationTarget(now *state.State, connectionString string) {
	if d, ok := now.Database(r.dbName); ok && r.audit != nil {
		if stored, ok := d.ConnectionString(state.ConnectionName{Type: "Raven", Name: connectionString}); ok {
			r.audit.Target += " Target=" + strconv.Quote(clip(server.ShownConnection(d, stored).Location()))
		}
	}
}

// connectedSink is a sink in the form of a task of its hub.
type connectedSink struct {
	TaskID                                              uint64 `json:"TaskId"`
	TaskType, TaskName, TaskState, TaskConnectionStatus string
	ResponsibleNode                                     responsibleNode
	DestinationURL                                      string `json:"DestinationUrl"`
	DestinationDatabase                                 string
	DelayReplicationFor                                 definition.Span
	Mode                                                definition.Mode
	AccessName                                          *string
	From, Since                                         string
	Lag, HeldTombstones                                 int64
}

// getHub returns the definition of a hub, and its sinks on all nodes.
func (h *handler) getHub(r *request) error {
	ref := server.OngoingRef{Kind: state.HubKind, Name: r.params.get("name")}
	if ref.ID, _ = strconv.ParseUint(r.params.get("key"), 10, 63); ref.ID == 0 && ref.Name == "" {
		return &invalidError{what: "parameter key", value: r.params.get("key"), want: "the ID of a hub, or its name in the parameter name"}
	}
	d, def, err := h.server.FindOngoingTask(r.http.Context(), r.dbName, ref)
	if err != nil {
		return err
	}
	hub, err := definition.ParseHub(def.Definition)
	if err != nil {
		return err
	}
	now, sinks := h.server.Cluster().State(), []connectedSink{}
	for _, s := range h.server.ConnectedSinks(r.http.Context(), d, def) {
		node, _ := now.Node(s.Node)
		sinks = append(sinks, connectedSink{
			TaskID: def.ID, TaskType: def.Kind, TaskName: def.Name, TaskState: "Enabled", TaskConnectionStatus: "Active",
			ResponsibleNode: responsibleNode{NodeTag: optional(s.Node), NodeURL: optional(node.URL), ResponsibleNode: optional(s.Node)},
			DestinationURL:  s.Address, DestinationDatabase: s.Database, DelayReplicationFor: definition.Span(hub.Delay.Duration()), Mode: s.Mode,
			AccessName: optional(s.Access), From: s.Address, Since: string(instant.Append(nil, s.Since)), Lag: s.Lag, HeldTombstones: s.HeldTombstones,
		})
	}
	return r.json(struct {
		Definition   json.RawMessage
		OngoingTasks []connectedSink
	}{server.HubJSON(d, def), sinks})
}

func (h *handler) putServerWideReplication(r *request) error {
	text, err := r.readBody()
	defer clear(text)
	if err != nil {
		return err
	}
	done, err := h.server.PutServerWideReplication(r.http.Context(), r.raftRequestID(), text)
	if err != nil {
		return err
	}
	if r.audit != nil { // the addresses have been checked, and have no credentials
		r.audit.Target = strings.TrimSpace(r.audit.Target + " Target=" + clip(string(memberOf(text, "TopologyDiscoveryUrls"))))
	}
	return r.changedBackup(server.ChangedBackup(done))
}

// isAboutReplication tells the two types of server-wide tasks apart. Without a type, it is a backup.
func (r *request) isAboutReplication() bool {
	return strings.EqualFold(r.params.get("type"), state.ReplicationKind)
}

func (h *handler) getServerWideTasks(r *request) error {
	if !r.isAboutReplication() {
		return h.getServerWideBackups(r)
	}
	results := []json.RawMessage{}
	for _, one := range h.server.ServerWideReplications(r.http.Context(), r.params.get("name")) {
		results = append(results, server.ShownServerWideReplication(one))
	}
	return r.json(map[string]any{"Results": results})
}

func (h *handler) switchServerWideTask(r *request) error {
	if !r.isAboutReplication() {
		return h.switchServerWideBackup(r)
	}
	name, err1 := r.serverWideName()
	disable, err2 := r.disableParam()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	r.noContent() // some clients fail on a body
	_, err := h.server.SwitchServerWideReplication(r.http.Context(), r.raftRequestID(), name, disable)
	return err
}

func (h *handler) deleteServerWideTask(r *request) error {
	if !r.isAboutReplication() {
		return h.deleteServerWideBackup(r)
	}
	name, err := r.serverWideName()
	if err != nil {
		return err
	}
	done, err := h.server.DeleteServerWideReplication(r.http.Context(), r.raftRequestID(), name)
	if err != nil {
		return err
	}
	return r.changedBackup(server.ChangedBackup(done))
}
