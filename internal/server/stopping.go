package server

// BeginStop signals streams and long polls to end. Everything else keeps running. Call it at the
// start of a shutdown, which would otherwise have to wait for these requests before it can call
// Close.
func (s *Server) BeginStop() { s.beginStop() }

// Stopping returns a channel that is closed when BeginStop or Close is called.
func (s *Server) Stopping() <-chan struct{} { return s.stopping }
