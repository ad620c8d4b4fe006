package clusterapi

import "github.com/rookerydb/rookery/internal/server/api/web"

// drainNode begins to drain a node, which takes it out of service: leadership, tasks and clients
// move to other nodes, and with the parameter moveReplicas so do its replicas. drainNode does not
// wait for the drain to finish, and responds with its progress, like getDrain.
func (h *handler) drainNode(r *web.Request) error {
	tag, err := nodeTagParam(r)
	if err != nil {
		return err
	}
	moveReplicas, err := r.BoolParam("moveReplicas")
	if err != nil {
		return err
	}
	if err := h.membership.Drain(r.HTTP.Context(), r.RaftRequestID(), tag, moveReplicas); err != nil {
		return err
	}
	return h.getDrain(r)
}

// resumeNode puts a drained node back into service.
func (h *handler) resumeNode(r *web.Request) error {
	tag, err := nodeTagParam(r)
	if err != nil {
		return err
	}
	if err := h.membership.Resume(r.HTTP.Context(), r.RaftRequestID(), tag); err != nil {
		return err
	}
	return h.getDrain(r)
}

// getDrain returns the progress of draining a node.
func (h *handler) getDrain(r *web.Request) error {
	tag, err := nodeTagParam(r)
	if err != nil {
		return err
	}
	progress, err := h.membership.DrainProgress(r.HTTP.Context(), tag)
	if err != nil {
		return err
	}
	return r.JSON(progress)
}

// replaceNode removes a node that is down, and reserves its tag, role and databases for an empty
// replacement node.
func (h *handler) replaceNode(r *web.Request) error {
	removal, err := readRemoval(r)
	if err != nil {
		return err
	}
	result, warnings, err := h.membership.ReplaceNode(r.HTTP.Context(), removal, r.Params.Get("url"))
	return h.writeMemberResult(r, result, err, warnings...)
}
