package docpolicy

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/jsonerror"
	"github.com/rookerydb/rookery/internal/base/timespan"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
)

// Revisions determines which revisions of a document are kept. The zero policy keeps all.
type Revisions struct {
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

// RevisionConfig holds the revision policies of a database. Default applies to collections
// without their own policy; if it is nil, they keep no revisions. Default never applies to the
// collections in which tasks store their state (IsBookkeeping) or their embeddings, or to
// HiLo documents. These documents have no useful history.
type RevisionConfig struct {
	Default     *Revisions
	Collections map[string]Revisions // by lower-case name
}

// KeepsAny reports whether any revision outlives the write that creates it.
func (p *Revisions) KeepsAny() bool {
	return p != nil && (p.Keep == nil || *p.Keep > 0 || p.KeepAge > 0)
}

// HasLimits reports whether p, which may be nil, ever removes a revision for its age or their number.
func (p *Revisions) HasLimits() bool { return p != nil && (p.Keep != nil || p.KeepAge > 0) }

// IfEnabled returns p, or nil if p is nil or disabled.
func (p *Revisions) IfEnabled() *Revisions {
	if p == nil || p.Disabled {
		return nil
	}
	return p
}

// Error reports an invalid revisions configuration.
type Error struct {
	Where  string // "Default", a collection, or empty for the whole configuration
	Reason string
}

func (e *Error) Kind() fault.Kind { return fault.Invalid }

func (e *Error) Error() string {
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

// ParseRevisionConfig parses a stored configuration: an object with Default and Collections. It
// returns nil for empty text and for null. The error is a *Error.
func ParseRevisionConfig(text []byte) (*RevisionConfig, error) {
	return parseRevisionConfig(text, timespan.ParseStored)
}

// CheckRevisionConfig validates a new configuration. Unlike ParseRevisionConfig, it refuses the
// malformed time spans that earlier releases stored. The error is a *Error.
func CheckRevisionConfig(text []byte) error {
	_, err := parseRevisionConfig(text, timespan.Parse)
	return err
}

func parseRevisionConfig(text []byte, parseSpan spanParser) (*RevisionConfig, error) {
	var in *struct {
		Default     *policyJSON
		Collections map[string]*policyJSON
	}
	if len(text) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, &Error{Reason: jsonerror.Describe(err)}
	}
	if in == nil {
		return nil, nil
	}
	out := &RevisionConfig{Collections: make(map[string]Revisions, len(in.Collections))}
	if in.Default != nil {
		p, err := in.Default.policy("Default", parseSpan)
		if err != nil {
			return nil, err
		}
		out.Default = &p
	}
	for name, config := range in.Collections {
		key := string(docrow.AppendFolded(nil, name))
		if _, duplicate := out.Collections[key]; duplicate {
			return nil, &Error{Where: name, Reason: "the collection is listed twice, with different capitalization"}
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

// ParseConflictRevisions parses the configuration of conflict revisions, which has the same form as
// the policy of one collection. It returns nil for empty text and for null. The error is a
// *Error.
func ParseConflictRevisions(text []byte) (*Revisions, error) {
	return parseConflictRevisions(text, timespan.ParseStored)
}

// CheckConflictRevisions is like CheckRevisionConfig, for the configuration of conflict revisions.
func CheckConflictRevisions(text []byte) error {
	_, err := parseConflictRevisions(text, timespan.Parse)
	return err
}

func parseConflictRevisions(text []byte, parseSpan spanParser) (*Revisions, error) {
	var in *policyJSON
	if len(text) == 0 {
		return nil, nil
	}
	if err := json.Unmarshal(text, &in); err != nil {
		return nil, &Error{Where: "conflicts", Reason: err.Error()}
	}
	if in == nil {
		return nil, nil
	}
	p, err := in.policy("conflicts", parseSpan)
	return &p, err
}

func (in *policyJSON) policy(section string, parseSpan spanParser) (Revisions, error) {
	p := Revisions{Disabled: in.Disabled, PurgeOnDelete: in.PurgeOnDelete}
	for name, n := range map[string]*int64{
		"MinimumRevisionsToKeep":                     in.MinimumRevisionsToKeep,
		"MaximumRevisionsToDeleteUponDocumentUpdate": in.MaximumRevisionsToDeleteUponDocumentUpdate,
	} {
		if n != nil && *n < 0 {
			return p, &Error{Where: section, Reason: fmt.Sprintf("%s is %d, but must not be negative", name, *n)}
		}
	}
	if in.MinimumRevisionAgeToKeep != nil {
		if p.KeepAge, _ = parseSpan(*in.MinimumRevisionAgeToKeep); p.KeepAge <= 0 {
			return p, &Error{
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
