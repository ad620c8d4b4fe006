package securityapi

import (
	"cmp"
	"encoding/json"
	"net/http"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/security"
)

// Roles that a join token gives to the nodes that join the cluster with it. A member votes in Raft
// elections, and a watcher does not.
const (
	memberRole  = "Member"
	watcherRole = "Watcher"
)

func describeToken(t security.JoinToken) map[string]any {
	role := memberRole
	if t.Watcher {
		role = watcherRole
	}
	return map[string]any{
		"Id": t.ID, "Name": t.Name, "Role": role, "CreatedBy": t.CreatedBy,
		"NotAfter": string(timestamp.Append(nil, t.NotAfter)), "MaxUses": t.MaxUses, "Uses": len(t.UsedBy),
	}
}

// postJoinToken creates a token with which new nodes can join the cluster. Only this response
// contains the secret token, both by itself (Token) and as part of the command line that joins a
// node (Command).
func (h *handler) postJoinToken(r *web.Request) error {
	sec, err1 := h.requireSecurity("join tokens")
	body, err2 := r.ReadObject()
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	request := struct {
		Name, Role  string
		ValidForSec int32
		MaxUses     int
	}{Role: memberRole, ValidForSec: int32(security.JoinTokenLifetime / time.Second)}
	if err := json.Unmarshal(body.Raw(), &request); err != nil {
		return fault.Errorf(fault.Invalid, "the body does not describe a join token: %v", err)
	}
	if request.Role != memberRole && request.Role != watcherRole {
		return &web.InvalidError{What: "property Role", Value: web.Truncate(request.Role), Want: "Member or Watcher"}
	}
	spec := security.JoinToken{Name: request.Name, CreatedBy: r.Caller.Name, Watcher: request.Role == watcherRole, MaxUses: request.MaxUses}
	created, token, err := sec.NewJoinToken(r.HTTP.Context(), spec, time.Duration(request.ValidForSec)*time.Second)
	if err != nil {
		return err
	}
	// The join command uses the URL under which the cluster knows this node. The URL of this
	// request may be a localhost address, which a joining node cannot use.
	self, _ := h.server.Cluster().State().Node(h.server.NodeTag())
	resp := describeToken(created)
	resp["Token"], resp["Command"] = token, security.JoinCommand(self.URL, token)
	r.Status = http.StatusCreated
	r.SetHeader("Cache-Control", "no-store")
	return r.JSON(resp)
}

func (h *handler) getJoinTokens(r *web.Request) error {
	sec, err := h.requireSecurity("join tokens")
	if err != nil {
		return err
	}
	results := []any{}
	for _, t := range sec.JoinTokens() {
		results = append(results, describeToken(t))
	}
	return r.JSON(map[string]any{"Results": results})
}

func (h *handler) deleteJoinToken(r *web.Request) error {
	sec, err := h.requireSecurity("join tokens")
	if err != nil {
		return err
	}
	r.NoContent()
	return sec.RevokeJoinToken(r.HTTP.Context(), r.Params.Get("id"))
}

// getAuthority lists the cluster's certificate authorities and the certificate of each node. This
// shows the progress of a rotation, which replaces the CA (see rotateAuthority): Current is true
// for a node whose certificate was issued by the current CA.
func (h *handler) getAuthority(r *web.Request) error {
	sec, err := h.requireSecurity("a certificate authority")
	if err != nil {
		return err
	}
	authorities, nodes := []any{}, []any{}
	for _, a := range sec.Authorities() {
		authorities = append(authorities, map[string]any{
			"Id": a.ID, "State": a.State, "NotAfter": string(timestamp.Append(nil, a.Certificate.NotAfter)),
			"Certificate": a.Certificate.Raw,
		})
	}
	for _, n := range sec.NodeCertificates() {
		node := map[string]any{"NodeTag": n.Tag, "Authority": n.Authority, "NotAfter": nil, "Current": n.Current}
		if !n.NotAfter.IsZero() {
			node["NotAfter"] = string(timestamp.Append(nil, n.NotAfter))
		}
		nodes = append(nodes, node)
	}
	return r.JSON(map[string]any{"Authorities": authorities, "Nodes": nodes})
}

// rotateAuthority replaces the cluster's certificate authority, and responds like getAuthority. The
// parameter "now" is for a compromised CA: it also revokes all join tokens, and retires the old CA
// without waiting for offline nodes.
func (h *handler) rotateAuthority(r *web.Request) error {
	sec, err1 := h.requireSecurity("a certificate authority")
	immediately, err2 := r.BoolParam("now")
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	rotate := sec.RotateAuthority
	if immediately {
		rotate = sec.RotateAuthorityNow
	}
	if err := rotate(r.HTTP.Context()); err != nil {
		return err
	}
	return h.getAuthority(r)
}
