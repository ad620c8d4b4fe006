package constraint

import (
	"context"
	"fmt"
	"hash/fnv"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// Hints returns a hint for each field of d that no document has, because the constraint then compares
// nothing. It reads the whole collection for such a field.
func (r *Replica) Hints(ctx context.Context, d state.UniqueDefinition) (hints []schema.Hint, err error) {
	for _, field := range d.Fields {
		found, err := r.fieldHints(ctx, d.Collection, field)
		if err != nil {
			return nil, fmt.Errorf("look for field %q: %w", field, err)
		}
		hints = schema.AppendHints(hints, found...)
	}
	found, err := r.whereHints(ctx, d)
	return schema.AppendHints(hints, found...), err
}

// whereHints returns a hint for each field of the condition of d that no document has.
func (r *Replica) whereHints(ctx context.Context, d state.UniqueDefinition) (hints []schema.Hint, _ error) {
	c, err := compileWhere(d)
	if c == nil {
		return nil, err
	}
	presence, source := r.db.Indexes().FieldPresence(), schema.Source{Collection: d.Collection}
	if isEmpty, err := presence.IsEmpty(ctx, source); isEmpty || err != nil {
		return nil, err
	}
	for _, path := range c.Paths {
		isAbsent, err := presence.IsAbsent(ctx, source, path.String())
		if err != nil {
			return nil, err
		}
		if isAbsent && path.AsSize() == nil {
			hints = append(hints, schema.NewHint(schema.UnknownField, path.Label(), "",
				fmt.Sprintf("No document in %s has the field %q yet, so the condition reads it as null.", d.Collection, path.Label())))
		}
	}
	return hints, nil
}

func (r *Replica) fieldHints(ctx context.Context, collection, field string) ([]schema.Hint, error) {
	presence, source := r.db.Indexes().FieldPresence(), schema.Source{Collection: collection}
	if isAbsent, err := presence.IsAbsent(ctx, source, field); err != nil || !isAbsent {
		return nil, err
	}
	queryHints, err := presence.Hints(ctx, source, mention{collection, field}, r.now())
	if err != nil || len(queryHints) == 0 {
		return nil, err
	}
	hint := queryHints[0]
	if hint.Kind == schema.UnknownCollection {
		if hint.Suggestion == "" { // It is normal to add a constraint before the first document.
			return nil, nil
		}
		return []schema.Hint{hint}, nil
	}
	// A query reads Lines.Count as a size, and a.b may be the name of one field.
	for _, other := range []fieldpath.Path{fieldpath.Parse(field).AsSize(), {{Name: field}}} {
		if other == nil || other.String() == field {
			continue
		}
		isAbsent, err := presence.IsAbsent(ctx, source, other.String())
		if err != nil {
			return nil, err
		}
		if !isAbsent {
			hint.Suggestion = other.String()
		}
	}
	message := fmt.Sprintf("No document in %s has the field %q, so the constraint compares nothing.", collection, field)
	return []schema.Hint{schema.NewHint(schema.UnknownField, field, hint.Suggestion, message)}, nil
}

// mention presents one field of a constraint as schema.QueryFields.
type mention struct{ collection, field string }

func (m mention) Mentions() []schema.Mention { return []schema.Mention{{Path: m.field, Indexed: true}} }

func (m mention) NamesHash() uint64 {
	hash := fnv.New64a()
	fmt.Fprintf(hash, "constraint %q %q", m.collection, m.field)
	return hash.Sum64()
}
