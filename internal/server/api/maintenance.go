package api

// drainNode takes a node out of service.
func (h *handler) drainNode(r *request) error {
	tag, err := r.nodeTagParam()
	if err != nil {
		return err
	}
	moves, err := r.boolParam("moveReplicas")
	if err != nil {
		return err
	}
	if err := h.server.Drain(r.http.Context(), r.raftRequestID(), tag, moves); err != nil {
		return err
	}
	return h.getDrain(r)
}

// resumeNode puts a drained node back into service.
func (h *handler) resumeNode(r *request) error {
	tag, err := r.nodeTagParam()
	if err != nil {
		return err
	}
	if err := h.server.Resume(r.http.Context(), r.raftRequestID(), tag); err != nil {
		return err
	}
	return h.getDrain(r)
}

// getDrain says how far the drain of a node is.
func (h *handler) getDrain(r *request) error {
	tag, err := r.nodeTagParam()
	if err != nil {
		return err
	}
	progress, err := h.server.DrainProgress(r.http.Context(), tag)
	if err != nil {
		return err
	}
	return r.json(progress)
}

// replaceNode keeps the place of a node that is down for an empty one.
func (h *handler) replaceNode(r *request) error {
	removal, err := r.removal()
	if err != nil {
		return err
	}
	result, warnings, err := h.server.ReplaceNode(r.http.Context(), removal, r.params.get("url"))
	return h.memberResult(r, result, err, warnings...)
}
