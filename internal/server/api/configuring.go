package api

// beginConfiguring waits until no other request of this node changes a part of a configuration. That one may wait for a quorum, so the client can give up.
func (h *handler) beginConfiguring(r *request) error {
	select {
	case h.configuring <- struct{}{}:
		return nil
	case <-r.http.Context().Done():
		return r.http.Context().Err()
	}
}

func (h *handler) endConfiguring() { <-h.configuring }
