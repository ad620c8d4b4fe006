package taskapi

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/ongoing"
	"github.com/rookerydb/rookery/internal/server/taskconfig"
	"github.com/rookerydb/rookery/internal/tasks/replication/repldef"
)

// This file contains the routes that define replication between clusters. The routes for the
// certificates of sinks are in replication_access.go. The routes for server-wide tasks are here
// too; they pass requests for backups on to the handlers in backups.go.

// putExternalReplication creates or replaces an external replication. Clients send its definition
// in the property "Watcher", which is unrelated to the watcher nodes of a cluster.
func (h *handler) putExternalReplication(r *web.Request) error {
	return h.putReplicationTask(r, state.ReplicationKind, "Watcher")
}

func (h *handler) putHub(r *web.Request) error { return h.putReplicationTask(r, state.HubKind, "") }

func (h *handler) putSink(r *web.Request) error {
	return h.putReplicationTask(r, state.SinkKind, "PullReplicationAsSink")
}

// putReplicationTask creates or replaces a replication task. The definition is in the named
// property of the body, or is the whole body if property is empty. Errors never quote the body,
// which may contain a private key.
func (h *handler) putReplicationTask(r *web.Request, kind, property string) error {
	text, err := r.ReadBody()
	defer clear(text)
	if err != nil {
		return err
	}
	if property != "" {
		if text = jsonProperty(text, property); len(text) == 0 {
			return &web.InvalidError{What: "the request body", Want: `an object with the definition in "` + property + `"`}
		}
		r.AuditBody(text)
	}
	change, err := ongoing.Parse(kind, text)
	if err != nil {
		return err
	}
	if sent := jsonProperty(text, ongoing.SinkCertificateProperty); sent != nil && change.Secrets[ongoing.SinkCertificateProperty] == "" {
		// The property is present but null or empty. Record an empty secret, which removes the
		// stored certificate. Omitting the property would keep the certificate.
		change.Secrets[ongoing.SinkCertificateProperty] = ""
	}
	auditReplicationTarget(r, h.server.Cluster().State(), change.ConnectionString)
	change.RequestID = r.RaftRequestID()
	changed, err := h.ongoing.Put(r.HTTP.Context(), r.DBName, change)
	if err != nil {
		return err
	}
	return h.writeChangedTask(r, changed.ID, changed.Index)
}

// jsonProperty returns the value of a property of a JSON object, or nil if there is none. Names
// match case-insensitively, and an exact match takes precedence.
func jsonProperty(text []byte, name string) json.RawMessage {
	var properties map[string]json.RawMessage
	_ = json.Unmarshal(text, &properties) // a value that is not an object has no properties
	for key, value := range properties {
		if key == name || properties[name] == nil && strings.EqualFold(key, name) {
			return value
		}
	}
	return nil
}

// auditReplicationTarget adds the destination of the named connection string to the audit entry.
// Replication uses connection strings of the type "Raven", which point to a database of another
// cluster.
func auditReplicationTarget(r *web.Request, clusterState *state.State, connectionStringName string) {
	if d, ok := clusterState.Database(r.DBName); ok && r.Audit != nil {
		if stored, ok := d.ConnectionString(state.ConnectionName{Type: "Raven", Name: connectionStringName}); ok {
			r.Audit.Target += " Target=" + strconv.Quote(web.Truncate(ongoing.RedactedConnection(d, stored).Location()))
		}
	}
}

// connectedSink is the JSON form of a connected sink, which is presented as a task of its hub.
// From is the network address from which the sink has connected. DestinationURL repeats it, except
// that official clients get the URL that the sink has reported, if any. AccessName is the name of
// the certificate or user with which it has authenticated. Lag counts the changes that it lacks,
// and HeldTombstones counts the tombstones that are retained for it.
type connectedSink struct {
	TaskID                                              uint64 `json:"TaskId"`
	TaskType, TaskName, TaskState, TaskConnectionStatus string
	ResponsibleNode                                     responsibleNode
	DestinationURL                                      string `json:"DestinationUrl"`
	DestinationDatabase                                 string
	DelayReplicationFor                                 timespan.Span
	Mode                                                repldef.Mode
	AccessName                                          *string
	From, Since                                         string
	Lag, HeldTombstones                                 int64
}

// getHub returns the definition of a hub, and the sinks that are connected to it on any node.
func (h *handler) getHub(r *web.Request) error {
	ref := taskconfig.Ref{Kind: state.HubKind, Name: r.Params.Get("name")}
	if ref.ID, _ = strconv.ParseUint(r.Params.Get("key"), 10, 63); ref.ID == 0 && ref.Name == "" {
		return &web.InvalidError{
			What: "parameter key", Value: r.Params.Get("key"), Want: "the ID of a hub, or its name in the parameter name",
		}
	}
	d, def, err := h.ongoing.Find(r.HTTP.Context(), r.DBName, ref)
	if err != nil {
		return err
	}
	hub, err := repldef.ParseHub(def.Definition)
	if err != nil {
		return err
	}
	clusterState, sinks := h.server.Cluster().State(), []connectedSink{}
	for _, s := range h.ongoing.ConnectedSinks(r.HTTP.Context(), d, def) {
		node, _ := clusterState.Node(s.Node)
		destination := s.Address
		if s.URL != "" && r.FromOfficialClient() {
			destination = s.URL
		}
		sinks = append(sinks, connectedSink{
			TaskID: def.ID, TaskType: def.Kind, TaskName: def.Name, TaskState: "Enabled", TaskConnectionStatus: "Active",
			ResponsibleNode: responsibleNode{
				NodeTag: web.NilIfEmpty(s.Node), NodeURL: web.NilIfEmpty(node.URL), ResponsibleNode: web.NilIfEmpty(s.Node),
			},
			DestinationURL: destination, DestinationDatabase: s.Database,
			DelayReplicationFor: timespan.Span(hub.Delay.Duration()), Mode: s.Mode,
			AccessName: web.NilIfEmpty(s.Access), From: s.Address, Since: string(timestamp.Append(nil, s.Since)),
			Lag: s.Lag, HeldTombstones: s.HeldTombstones,
		})
	}
	return r.JSON(struct {
		Definition   json.RawMessage
		OngoingTasks []connectedSink
	}{ongoing.HubJSON(d, def), sinks})
}

func (h *handler) putServerWideReplication(r *web.Request) error {
	text, err := r.ReadBody()
	defer clear(text)
	if err != nil {
		return err
	}
	changed, err := h.ongoing.PutServerWide(r.HTTP.Context(), r.RaftRequestID(), text)
	if err != nil {
		return err
	}
	if r.Audit != nil { // the URLs have been validated and contain no credentials
		r.Audit.Target = strings.TrimSpace(r.Audit.Target + " Target=" + web.Truncate(string(jsonProperty(text, "TopologyDiscoveryUrls"))))
	}
	return writeTaskConfigResult(r, changed)
}

// isReplicationRequest reports whether a request for a server-wide task refers to a replication.
// Otherwise, or if it has no type, it refers to a backup.
func isReplicationRequest(r *web.Request) bool {
	return strings.EqualFold(r.Params.Get("type"), state.ReplicationKind)
}

func (h *handler) getServerWideTasks(r *web.Request) error {
	if !isReplicationRequest(r) {
		return h.getServerWideBackups(r)
	}
	results := []json.RawMessage{}
	for _, task := range h.ongoing.ListServerWide(r.HTTP.Context(), r.Params.Get("name")) {
		results = append(results, ongoing.RedactedServerWideReplication(task))
	}
	return r.JSON(map[string]any{"Results": results})
}

func (h *handler) toggleServerWideTask(r *web.Request) error {
	if !isReplicationRequest(r) {
		return h.toggleServerWideBackup(r)
	}
	name, err1 := readServerWideName(r)
	disable, err2 := disableParam(r)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	r.NoContent() // some clients fail if the response has a body
	_, err := h.ongoing.SetServerWideDisabled(r.HTTP.Context(), r.RaftRequestID(), name, disable)
	return err
}

func (h *handler) deleteServerWideTask(r *web.Request) error {
	if !isReplicationRequest(r) {
		return h.deleteServerWideBackup(r)
	}
	name, err := readServerWideName(r)
	if err != nil {
		return err
	}
	changed, err := h.ongoing.DeleteServerWide(r.HTTP.Context(), r.RaftRequestID(), name)
	if err != nil {
		return err
	}
	return writeTaskConfigResult(r, changed)
}
