package resolution

import (
	"encoding/json"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/query/script"
)

// Configuration is the member ConflictSolverConfig of a database's record.
type Configuration struct {
	// ResolveToLatest lets the latest version win where no script decides. Without it, such conflicts stay until somebody resolves them.
	ResolveToLatest     *bool
	ResolveByCollection map[string]Script
}

// Script resolves the conflicts of a collection.
type Script struct{ Script string }

// Parse reads a configuration; nil when there is none: then the latest version wins.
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

// Check compiles the scripts. The error says what is wrong with one.
func (c *Configuration) Check(engine *script.Engine) error {
	for _, s := range c.ResolveByCollection {
		if _, err := compile(engine, s.Script); err != nil {
			return fault.Errorf(fault.Invalid, "conflict resolution: %w", err)
		}
	}
	return nil
}

// Kept says which conflicts a replica keeps that receives a concurrent version.
func (c *Configuration) Kept() *docstore.KeptConflicts {
	if c == nil {
		return nil
	}
	kept := &docstore.KeptConflicts{All: !c.latest()}
	for name := range c.ResolveByCollection {
		kept.Collections = append(kept.Collections, name)
	}
	return kept
}

func (c *Configuration) latest() bool { return c.ResolveToLatest == nil || *c.ResolveToLatest }

// script returns the one of a collection, in any casing.
func (c *Configuration) script(collection string) string {
	for name, s := range c.ResolveByCollection {
		if string(docstore.Folded(name)) == string(docstore.Folded(collection)) {
			return s.Script
		}
	}
	return ""
}
