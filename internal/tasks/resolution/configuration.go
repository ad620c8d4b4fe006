package resolution

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docpolicy"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
)

// Configuration is the ConflictSolverConfig field of a database record.
type Configuration struct {
	// ResolveToLatest makes the latest version win if no script resolves a conflict; nil means
	// true. If it is false, such conflicts remain until a user resolves them.
	ResolveToLatest     *bool
	ResolveByCollection map[string]Script
}

// Script resolves the conflicts of a collection.
type Script struct{ Script string }

// Parse parses a configuration, and drops the collections whose script is empty. It returns nil if
// text is empty or null, in which case the latest version wins.
func Parse(text []byte) (*Configuration, error) {
	if len(text) == 0 || string(text) == "null" {
		return nil, nil
	}
	var c Configuration
	if err := json.Unmarshal(text, &c); err != nil {
		return nil, fault.Errorf(fault.Invalid, "conflict resolution: %w", err)
	}
	for name, s := range c.ResolveByCollection {
		if s.Script == "" {
			delete(c.ResolveByCollection, name)
		}
	}
	return &c, nil
}

// Check compiles the scripts, and returns an error of kind fault.Invalid if one does not compile.
func (c *Configuration) Check(engine *script.Engine) error {
	for _, s := range c.ResolveByCollection {
		if _, err := compile(engine, s.Script); err != nil {
			return fault.Errorf(fault.Invalid, "conflict resolution: %w", err)
		}
	}
	return nil
}

// KeptConflicts returns which conflicts a replica must keep, instead of resolving them when it
// receives a concurrent version: those in collections with a script, or all of them if
// ResolveToLatest is false. If c is nil, it returns nil, and no conflicts are kept.
func (c *Configuration) KeptConflicts() *docpolicy.KeptConflicts {
	if c == nil {
		return nil
	}
	kept := &docpolicy.KeptConflicts{All: !c.resolvesToLatest()}
	for name := range c.ResolveByCollection {
		kept.Collections = append(kept.Collections, name)
	}
	return kept
}

func (c *Configuration) resolvesToLatest() bool {
	return c.ResolveToLatest == nil || *c.ResolveToLatest
}

// collectionScript returns the script of a collection, whose name is case-insensitive, or "".
func (c *Configuration) collectionScript(collection string) string {
	for name, s := range c.ResolveByCollection {
		if string(docstore.FoldCase(name)) == string(docstore.FoldCase(collection)) {
			return s.Script
		}
	}
	return ""
}
