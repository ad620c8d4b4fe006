package constraint

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/cluster"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/database"
	"github.com/rookerydb/rookery/internal/documents/unique"
	"github.com/rookerydb/rookery/internal/query"
)

// DuplicatesError reports that existing documents violate a constraint. Its message quotes no
// documents, because it reaches the audit log.
type DuplicatesError struct {
	Constraint state.UniqueDefinition
	unique.Report
	isActive bool // the constraint is in force nevertheless
}

func (e *DuplicatesError) Kind() fault.Kind { return fault.Conflict }

func (e *DuplicatesError) Error() string {
	noun := "values"
	if e.TotalDuplicates == 1 {
		noun = "value"
	}
	next := ", then add the constraint again"
	if e.isActive {
		next = "; the constraint remains active"
	}
	return fmt.Sprintf("collection %q has %d duplicate %s of %s: change or delete the documents%s",
		e.Constraint.Collection, e.TotalDuplicates, noun, strings.Join(e.Constraint.Fields, " and "), next)
}

// ParseDefinition parses and checks a definition in JSON. It rejects unknown properties, which may
// be misspelled options. The default name has the form "Users/Tenant+Email".
func ParseDefinition(text []byte) (d state.UniqueDefinition, err error) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if decoder.Decode(&d) != nil {
		return d, fault.Errorf(fault.Invalid, "a unique constraint has only these properties: Collection (a string), "+
			"Fields (an array of strings), and optionally Name and Where (strings) and CaseSensitive (a boolean)")
	}
	if d.Name == "" {
		d.Name = d.Collection + "/" + strings.Join(d.Fields, "+")
	}
	if err := d.Check(); err != nil {
		return d, err
	}
	_, err = compileWhere(d)
	return d, err
}

// compileWhere returns the condition of d, or nil if it has none.
func compileWhere(d state.UniqueDefinition) (*query.DocumentCondition, error) {
	if d.Where == "" {
		return nil, nil
	}
	c, err := query.NewDocumentCondition(d.Where)
	if err != nil {
		return nil, fault.Errorf(fault.Invalid, "invalid Where of unique constraint %q: %s", d.Name, err.Error())
	}
	return c, nil
}

// Declare adds a constraint, and returns once it is active. If documents violate it, Declare removes
// it again, and returns a *DuplicatesError or a *unique.ViolationError. After any other error, such
// as the end of ctx, the replicas may complete the declaration. Repeating a call is safe.
func (r *Replica) Declare(ctx context.Context, d state.UniqueDefinition) error {
	// Check first, so that a rejected request does not raise the cluster version.
	record, err := r.syncRecord(ctx)
	if err != nil {
		return err
	}
	if err := record.CheckNewUniqueConstraint(d); err != nil {
		return err
	}
	if _, err := compileWhere(d); err != nil {
		return err
	}
	x := newIndex(d)
	r.pin(x)
	defer r.unpin(x)
	if err := r.propose(ctx, state.AddUniqueConstraint{Name: record.Name, DatabaseID: record.ID, Definition: d}); err != nil {
		return err
	}
	return r.complete(ctx, d)
}

// complete takes a declared constraint through its states, until it is active or removed. Several
// nodes may do so at once.
//
// Each search for duplicates starts after the state was read. A search in the state Validating thus
// sees every write that was not checked.
func (r *Replica) complete(ctx context.Context, d state.UniqueDefinition) error {
	name := r.replica.Record.Name
	for {
		c, exists := r.record().UniqueConstraint(d.Name)
		exists = exists && c.Equal(d)
		if exists && c.State == state.UniqueActive {
			return nil
		}
		switch result := r.DryRun(ctx, d); {
		case exists && result == nil:
			if err := r.propose(ctx, state.AdvanceUniqueConstraint{Name: name, ID: c.ID, From: c.State}); err != nil {
				return err
			}
		case exists && isViolation(result):
			if err := r.propose(ctx, state.DeleteUniqueConstraint{Name: name, ID: c.ID, IfState: c.State}); err != nil {
				return err
			}
			if current, _ := r.record().UniqueConstraint(d.Name); current.ID != c.ID {
				return result
			}
		case result == nil:
			return fault.Errorf(fault.Conflict, "unique constraint %q was removed while it was being added: add it again", d.Name)
		default:
			return result
		}
	}
}

func isViolation(err error) bool {
	return errors.As(err, new(*DuplicatesError)) || errors.As(err, new(*unique.ViolationError))
}

// takeOver completes those of the given declarations that have made no progress.
func (r *Replica) takeOver(ctx context.Context, pending []state.UniqueConstraint) {
	for _, c := range pending {
		isUnchanged := func(current state.UniqueConstraint) bool { return current.ID == c.ID && current.State == c.State }
		if !slices.ContainsFunc(r.record().UniqueConstraints, isUnchanged) {
			continue
		}
		if err := r.complete(ctx, c.UniqueDefinition); err != nil && ctx.Err() == nil {
			r.log.Warn("failed to add unique constraint", "constraint", c.Name, "err", err)
		}
	}
}

// DryRun returns the error of Declare if the documents violate d. It declares nothing, and also works
// in a database that is not strict.
func (r *Replica) DryRun(ctx context.Context, d state.UniqueDefinition) error {
	x := newIndex(d)
	r.pin(x)
	defer r.unpin(x)
	for isUpToDate := false; !isUpToDate; {
		var err error
		if isUpToDate, err = r.db.UpdateUniqueIndex(ctx, x); err != nil {
			return err
		}
	}
	find := database.FindDuplicates{Index: x}
	if err := r.db.Do(ctx, &find); err != nil || find.Out.TotalDuplicates == 0 {
		return err
	}
	isActive := slices.ContainsFunc(r.List(), func(c state.UniqueConstraint) bool {
		return c.State == state.UniqueActive && x.Equal(newIndex(c.UniqueDefinition))
	})
	return &DuplicatesError{Constraint: d, Report: find.Out, isActive: isActive}
}

// Remove removes the named constraint in any state. It needs a majority, but no current replica.
func (r *Replica) Remove(ctx context.Context, name string) error {
	record, err := r.syncRecord(ctx)
	if err != nil {
		return err
	}
	c, exists := record.UniqueConstraint(name)
	if !exists {
		return fault.Errorf(fault.NotFound, "database %q has no unique constraint %q", record.Name, name)
	}
	return r.propose(ctx, state.DeleteUniqueConstraint{Name: record.Name, ID: c.ID})
}

// List returns the constraints that this node knows, oldest first. The caller must not modify them.
func (r *Replica) List() []state.UniqueConstraint { return r.record().UniqueConstraints }

// syncRecord returns the record with all changes that any node has acknowledged.
func (r *Replica) syncRecord(ctx context.Context) (*state.Database, error) {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	err := r.cluster.Barrier(ctx)
	return r.record(), err
}

func (r *Replica) propose(ctx context.Context, cmd state.Command) error {
	ctx, cancel := context.WithTimeout(ctx, r.timeout)
	defer cancel()
	_, err := r.cluster.Propose(ctx, cluster.Proposal{Command: cmd})
	return err
}
