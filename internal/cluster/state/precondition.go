package state

import "errors"

// ChecksRecordEtags reports whether PutSettings.Expected and PutRecordFields.Expected have an
// effect. Builds before VectorVersion ignore them, and all nodes must compute the same result.
func (s *State) ChecksRecordEtags() bool { return s.ClusterVersion() >= VectorVersion }

// CheckEtag returns a *RecordConflictError unless the record has the expected etag. 0 means any.
func (d *Database) CheckEtag(expected uint64) error {
	if expected != 0 && expected != d.Etag {
		return &RecordConflictError{Name: d.Name, Expected: expected, Actual: d.Etag}
	}
	return nil
}

// findWithEtag is like Find, but also checks the record's etag if the cluster version allows that.
func (s *State) findWithEtag(name string, expected uint64) (*Database, error) {
	d, err := s.Find(name)
	if err == nil && s.ChecksRecordEtags() {
		err = d.CheckEtag(expected)
	}
	return d, err
}

// RetryOnRecordConflict calls update until it returns something other than a *RecordConflictError,
// at most recordUpdateAttemptsMax times. update must read the record on each call. No delay is
// needed, because a node has applied the conflicting change by the time that it reports the
// conflict.
func RetryOnRecordConflict(update func() error) error {
	for attempt := 1; ; attempt++ {
		err := update()
		if _, isConflict := errors.AsType[*RecordConflictError](err); !isConflict || attempt == recordUpdateAttemptsMax {
			return err
		}
	}
}
