package server

// BeginStop signals streams and long polls to end, so that the node does not have to wait for them
// before it calls Close. Everything else keeps running.
func (s *Server) BeginStop() { s.beginStop() }

// Stopping returns a channel that is closed when BeginStop or Close is called.
func (s *Server) Stopping() <-chan struct{} { return s.stopping }
