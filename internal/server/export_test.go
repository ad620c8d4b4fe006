package server

// SampleHistory takes one round of samples.
func (s *Server) SampleHistory() { s.sampleHistory() }
