package server

// BeginStop tells streams and long polls to end, so that the node need not wait for them before Close. All else goes on as before.
func (s *Server) BeginStop() { s.beginStop() }

// Stopping is closed when BeginStop or Close is called.
func (s *Server) Stopping() <-chan struct{} { return s.stopping }
