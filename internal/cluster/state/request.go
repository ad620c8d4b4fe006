package state

import "slices"

// appliedRequest records the result of a command that was proposed with a request ID
// (Entry.RequestID). If the command is proposed again with that ID, Apply returns this result
// instead of applying it twice.
type appliedRequest struct {
	ID     string
	Result Result
}

// findRequest returns the result of the request with the given ID, if it is still remembered.
func (s *State) findRequest(id string) (Result, bool) {
	if id == "" {
		return Result{}, false
	}
	for _, r := range slices.Backward(s.requests) { // a retried request is usually recent
		if r.ID == id {
			return r.Result, true
		}
	}
	return Result{}, false
}

// recordRequest adds r to s, which must not be shared yet, and drops the oldest requests beyond
// requestsMax. Rejected commands are not recorded: they had no effect, and may succeed later.
func (s *State) recordRequest(r appliedRequest) {
	keep := s.requests[max(0, len(s.requests)+1-requestsMax):]
	s.requests = append(slices.Clone(keep), r)
}

// RequestResult returns the result of an earlier request with the given ID, if it is still
// remembered. Callers use it to recognize a retry before they validate the request. Validation
// could wrongly reject the retry: for example, the first attempt may have deleted the task that the
// request names.
func (s *State) RequestResult(requestID string) (Result, bool) { return s.findRequest(requestID) }
