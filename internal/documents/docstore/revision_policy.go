package docstore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/timespan"
)

// RevisionPolicy says which revisions of a document are kept. The zero policy keeps all.
type RevisionPolicy struct {
	Disabled      bool // makes none, and leaves those that are there
	PurgeOnDelete bool // a delete removes all revisions of the document, instead of being one
	// Keep is how many of the newest are kept, and KeepAge how long each is kept. Where both are set, only what is beyond both goes. Nil and an
	// age of zero set no bound.
	Keep    *int64
	KeepAge time.Duration
	// DeletesMax bounds how many one write of the document removes. Zero sets no bound.
	DeletesMax int64
}

// RevisionPolicies are those of a database. Collections without one of their own have Default; nil keeps no revisions there. It never applies
// to the documents of ranges of ids, which are written all the time and tell nothing of the past.
type RevisionPolicies struct {
	Default     *RevisionPolicy
	Collections map[string]RevisionPolicy // by lower-case name
}

// SetRevisionPolicies puts other policies into force, for all writes that begin after it. Nil keeps no revisions. p must not be changed any more.
func (s *Store) SetRevisionPolicies(p *RevisionPolicies) { s.policies.Store(p) }

// SetConflictPolicy says for which versions of documents that were in conflict there are revisions, from the next decision on. Nil: for all, up to 1024 of a document.
func (s *Store) SetConflictPolicy(p *RevisionPolicy) {
	if p == nil {
		keep := int64(conflictRevisionsKept)
		p = &RevisionPolicy{Keep: &keep}
	}
	s.conflictPolicy.Store(p)
}

// hiLoKey is the key of the collection that ranges of ids are in.
var hiLoKey = []byte("@hilo\x00")

// revisionPolicy returns the policy of a collection in force; nil when it keeps none. key has the zero byte behind.
func (s *Store) revisionPolicy(key []byte) *RevisionPolicy { return s.configuredPolicy(key).inForce() }

// configuredPolicy returns the policy of a collection, which may be disabled; nil when there is none. key has the zero byte behind.
func (s *Store) configuredPolicy(key []byte) *RevisionPolicy {
	p := s.policies.Load()
	if p == nil {
		return nil
	}
	if own, ok := p.Collections[string(bytes.TrimSuffix(key, []byte{0}))]; ok {
		return &own
	}
	if bytes.Equal(key, hiLoKey) || isBookkeeping(key) {
		return nil
	}
	return p.Default
}

// keepsAny says whether a revision stays for longer than the write that makes it.
func (p *RevisionPolicy) keepsAny() bool {
	return p != nil && (p.Keep == nil || *p.Keep > 0 || p.KeepAge > 0)
}

func (p *RevisionPolicy) inForce() *RevisionPolicy {
	if p == nil || p.Disabled {
		return nil
	}
	return p
}

// PolicyError reports a configuration of revisions that cannot be followed.
type PolicyError struct {
	Where string // "Default", a collection, or empty for all of it
	Why   string
}

// Kind implements the fault package's contract.
func (e *PolicyError) Kind() fault.Kind { return fault.Invalid }

func (e *PolicyError) Error() string {
	if e.Where == "" {
		return "configuration of revisions: " + e.Why
	}
	return fmt.Sprintf("configuration of revisions, %s: %s", e.Where, e.Why)
}

// policyJSON is a policy as clients put it.
type policyJSON struct {
	Disabled                                   bool
	PurgeOnDelete                              bool
	MinimumRevisionsToKeep                     *int64
	MinimumRevisionAgeToKeep                   *string
	MaximumRevisionsToDeleteUponDocumentUpdate *int64
}

// spanParser is timespan.Parse for new configurations, and timespan.ParseStored for stored ones.
type spanParser func(text string) (time.Duration, bool)

// ParseRevisionPolicies reads a stored configuration: an object with Default and Collections. Empty
// text and null give nil. The error is a *PolicyError.
func ParseRevisionPolicies(text []byte) (*RevisionPolicies, error) {
	return parseRevisionPolicies(text, timespan.ParseStored)
}

// CheckRevisionPolicies validates a new configuration. Unlike ParseRevisionPolicies, it refuses the
// malformed time spans that earlier releases stored. The error is a *PolicyError.
func CheckRevisionPolicies(text []byte) error {
	_, err := parseRevisionPolicies(text, timespan.Parse)
	return err
}

func parseRevisionPolicies(text []byte, parseSpan spanParser) (*RevisionPolicies, error) {
	var in *struct {
		Default     *policyJSON
		Collections map[string]*policyJSON
	}
	if len(text) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, &PolicyError{Why: Misfit(err)}
	}
	if in == nil {
		return nil, nil
	}
	out := &RevisionPolicies{Collections: make(map[string]RevisionPolicy, len(in.Collections))}
	if in.Default != nil {
		p, err := in.Default.policy("Default", parseSpan)
		if err != nil {
			return nil, err
		}
		out.Default = &p
	}
	for name, one := range in.Collections {
		key := string(appendFolded(nil, name))
		if _, twice := out.Collections[key]; twice {
			return nil, &PolicyError{Where: name, Why: "the collection is listed twice, with different capitalization"}
		}
		if one == nil {
			continue
		}
		p, err := one.policy(name, parseSpan)
		if err != nil {
			return nil, err
		}
		out.Collections[key] = p
	}
	return out, nil
}

// ParseConflictPolicy reads the configuration of revisions for conflicts: an object as for one collection. Empty and null are none: nil. *PolicyError.
func ParseConflictPolicy(text []byte) (*RevisionPolicy, error) {
	return parseConflictPolicy(text, timespan.ParseStored)
}

// CheckConflictPolicy is like CheckRevisionPolicies, for the configuration of conflict revisions.
func CheckConflictPolicy(text []byte) error {
	_, err := parseConflictPolicy(text, timespan.Parse)
	return err
}

func parseConflictPolicy(text []byte, parseSpan spanParser) (*RevisionPolicy, error) {
	var in *policyJSON
	if len(text) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, &PolicyError{Where: "conflicts", Why: err.Error()}
	}
	if in == nil {
		return nil, nil
	}
	p, err := in.policy("conflicts", parseSpan)
	return &p, err
}

func (in *policyJSON) policy(where string, parseSpan spanParser) (RevisionPolicy, error) {
	p := RevisionPolicy{Disabled: in.Disabled, PurgeOnDelete: in.PurgeOnDelete}
	for name, n := range map[string]*int64{
		"MinimumRevisionsToKeep": in.MinimumRevisionsToKeep, "MaximumRevisionsToDeleteUponDocumentUpdate": in.MaximumRevisionsToDeleteUponDocumentUpdate,
	} {
		if n != nil && *n < 0 {
			return p, &PolicyError{Where: where, Why: fmt.Sprintf("%s is %d, but must not be negative", name, *n)}
		}
	}
	if in.MinimumRevisionAgeToKeep != nil {
		if p.KeepAge, _ = parseSpan(*in.MinimumRevisionAgeToKeep); p.KeepAge <= 0 {
			return p, &PolicyError{Where: where, Why: fmt.Sprintf("MinimumRevisionAgeToKeep is %q, expected a time span such as 14.00:00:00", *in.MinimumRevisionAgeToKeep)}
		}
	}
	p.Keep = in.MinimumRevisionsToKeep
	if in.MaximumRevisionsToDeleteUponDocumentUpdate != nil {
		p.DeletesMax = *in.MaximumRevisionsToDeleteUponDocumentUpdate
	}
	return p, nil
}
