package query

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/spelling"
	"github.com/rookerydb/rookery/internal/query/index/entry"
	"github.com/rookerydb/rookery/internal/query/index/inverted"
	"github.com/rookerydb/rookery/internal/query/rql"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// queriedField is a field that a query uses in an explicitly named index.
type queriedField struct {
	rql.Pos

	name     string
	optional bool // used by a facet query, by suggest, or in the options of moreLikeThis
}

// checkFields rejects fields that the index cannot have, or only stores. An unknown field is
// usually a typo, which an empty result would hide. A field counts as known if it ever appeared in
// an index entry, even if the definition lacks it. An unknown field produces only a hint if it
// is optional or starts with @, or if the index can have any field and has entries.
func (x *Index) checkFields(fields []queriedField) (hints []schema.Hint, err error) {
	for _, f := range fields {
		if f.name == inverted.FieldID {
			continue
		}
		info, err := x.Reader.Field(f.name)
		if err != nil {
			return nil, fmt.Errorf("look up field %s: %w", f.name, err)
		}
		if x.Fields != nil && info != nil && info.Options.Indexing == entry.NotIndexed {
			return nil, &InvalidError{
				Pos: f.Pos, What: fmt.Sprintf("index %s only stores field %s", x.Name, f.name),
				Hint: "it can be selected, but not searched or ordered by: its Indexing is No",
			}
		}
		if info != nil || slices.Contains(x.Fields, f.name) {
			continue
		}
		suggestion := spelling.Suggest(f.name, x.Fields...)
		if f.optional || x.Fields == nil || strings.HasPrefix(f.name, "@") {
			if len(hints) < schema.HintsMax && (x.Fields != nil || x.Reader.RowCount() > 0) {
				hints = append(hints, x.unknownFieldHint(f.name))
			}
			continue
		}
		instead := "available fields: " + strings.Join(x.Fields, ", ")
		if suggestion != "" {
			instead = "did you mean " + suggestion + "? Available fields: " + strings.Join(x.Fields, ", ")
		}
		return nil, &InvalidError{Pos: f.Pos, What: fmt.Sprintf("index %s has no field %s", x.Name, f.name), Hint: instead}
	}
	return hints, nil
}

func (x *Index) unknownFieldHint(name string) schema.Hint {
	return schema.NewHint(schema.UnknownField, name, spelling.Suggest(name, x.Fields...),
		fmt.Sprintf("The index %s has no field %q.", x.Name, name))
}
