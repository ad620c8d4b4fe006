package docstore

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/timespan"
)

// RevisionPolicy determines which revisions of a document are kept. The zero policy keeps all.
type RevisionPolicy struct {
	Disabled      bool // create no revisions, and leave the existing ones
	PurgeOnDelete bool // a delete removes all revisions of the document instead of adding one
	// Keep is the number of newest revisions to keep, and KeepAge is how long each is kept. If both
	// are set, a revision is removed only when it exceeds both. A nil Keep and a zero KeepAge set
	// no limit.
	Keep    *int64
	KeepAge time.Duration
	// DeletesMax limits the revisions that one write of the document removes. Zero means no limit.
	DeletesMax int64
}

// RevisionPolicies holds the revision policies of a database. Default applies to collections
// without their own policy; if it is nil, they keep no revisions. Default never applies to the
// collections in which tasks store their state (IsBookkeeping), or to HiLo documents, which change
// constantly and have no useful history.
type RevisionPolicies struct {
	Default     *RevisionPolicy
	Collections map[string]RevisionPolicy // by lower-case name
}

// SetRevisionPolicies sets the policies for all writes that start afterwards. nil disables
// revisions. The caller must not modify p afterwards.
func (s *Store) SetRevisionPolicies(p *RevisionPolicies) { s.revisionPolicies.Store(p) }

// SetConflictRevisionPolicy sets the policy for the revisions that are saved from conflicts,
// starting with the next resolution. nil selects the default, which saves all versions and keeps up
// to 1024 per document.
func (s *Store) SetConflictRevisionPolicy(p *RevisionPolicy) {
	if p == nil {
		keep := int64(conflictRevisionsKept)
		p = &RevisionPolicy{Keep: &keep}
	}
	s.conflictPolicy.Store(p)
}

// hiLoKey is the collection key of the HiLo documents.
var hiLoKey = []byte("@hilo\x00")

// revisionPolicy returns the active policy of a collection, or nil if it keeps no revisions. key
// includes the trailing zero byte.
func (s *Store) revisionPolicy(key []byte) *RevisionPolicy {
	return s.configuredPolicy(key).ifEnabled()
}

// configuredPolicy returns the policy of a collection even if it is disabled, or nil if there is
// none. key includes the trailing zero byte.
func (s *Store) configuredPolicy(key []byte) *RevisionPolicy {
	p := s.revisionPolicies.Load()
	if p == nil {
		return nil
	}
	if policy, ok := p.Collections[string(bytes.TrimSuffix(key, []byte{0}))]; ok {
		return &policy
	}
	if bytes.Equal(key, hiLoKey) || isBookkeepingKey(key) {
		return nil
	}
	return p.Default
}

// keepsAny reports whether any revision outlives the write that creates it.
func (p *RevisionPolicy) keepsAny() bool {
	return p != nil && (p.Keep == nil || *p.Keep > 0 || p.KeepAge > 0)
}

func (p *RevisionPolicy) ifEnabled() *RevisionPolicy {
	if p == nil || p.Disabled {
		return nil
	}
	return p
}

// PolicyError reports an invalid revisions configuration.
type PolicyError struct {
	Where  string // "Default", a collection, or empty for the whole configuration
	Reason string
}

func (e *PolicyError) Kind() fault.Kind { return fault.Invalid }

func (e *PolicyError) Error() string {
	if e.Where == "" {
		return "revisions configuration: " + e.Reason
	}
	return fmt.Sprintf("revisions configuration, %s: %s", e.Where, e.Reason)
}

// policyJSON is a policy in the client JSON format.
type policyJSON struct {
	Disabled                                   bool
	PurgeOnDelete                              bool
	MinimumRevisionsToKeep                     *int64
	MinimumRevisionAgeToKeep                   *string
	MaximumRevisionsToDeleteUponDocumentUpdate *int64
}

// spanParser is timespan.Parse for new configurations, and timespan.ParseStored for stored ones.
type spanParser func(text string) (time.Duration, bool)

// ParseRevisionPolicies parses a stored configuration: an object with Default and Collections. It
// returns nil for empty text and for null. The error is a *PolicyError.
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
		return nil, &PolicyError{Reason: DescribeJSONError(err)}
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
	for name, config := range in.Collections {
		key := string(appendFolded(nil, name))
		if _, duplicate := out.Collections[key]; duplicate {
			return nil, &PolicyError{Where: name, Reason: "the collection is listed twice, with different capitalization"}
		}
		if config == nil {
			continue
		}
		p, err := config.policy(name, parseSpan)
		if err != nil {
			return nil, err
		}
		out.Collections[key] = p
	}
	return out, nil
}

// ParseConflictPolicy parses the configuration of conflict revisions, which has the same form as
// the policy of one collection. It returns nil for empty text and for null. The error is a
// *PolicyError.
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
		return nil, &PolicyError{Where: "conflicts", Reason: err.Error()}
	}
	if in == nil {
		return nil, nil
	}
	p, err := in.policy("conflicts", parseSpan)
	return &p, err
}

func (in *policyJSON) policy(section string, parseSpan spanParser) (RevisionPolicy, error) {
	p := RevisionPolicy{Disabled: in.Disabled, PurgeOnDelete: in.PurgeOnDelete}
	for name, n := range map[string]*int64{
		"MinimumRevisionsToKeep":                     in.MinimumRevisionsToKeep,
		"MaximumRevisionsToDeleteUponDocumentUpdate": in.MaximumRevisionsToDeleteUponDocumentUpdate,
	} {
		if n != nil && *n < 0 {
			return p, &PolicyError{Where: section, Reason: fmt.Sprintf("%s is %d, but must not be negative", name, *n)}
		}
	}
	if in.MinimumRevisionAgeToKeep != nil {
		if p.KeepAge, _ = parseSpan(*in.MinimumRevisionAgeToKeep); p.KeepAge <= 0 {
			return p, &PolicyError{
				Where: section, Reason: fmt.Sprintf("MinimumRevisionAgeToKeep is %q, expected a time span such as 14.00:00:00",
					*in.MinimumRevisionAgeToKeep),
			}
		}
	}
	p.Keep = in.MinimumRevisionsToKeep
	if in.MaximumRevisionsToDeleteUponDocumentUpdate != nil {
		p.DeletesMax = *in.MaximumRevisionsToDeleteUponDocumentUpdate
	}
	return p, nil
}
