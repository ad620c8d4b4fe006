package query

import (
	"strconv"

	"github.com/rookerydb/rookery/internal/base/fieldpath"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/query/binding"
	"github.com/rookerydb/rookery/internal/query/rql"
)

func appendNumber(dst []byte, f float64) []byte { return strconv.AppendFloat(dst, f, 'g', -1, 64) }

// documentID is the column id(). The integer is the slot of the document.
type documentID int

func (slot documentID) append(dst []byte, p *projector) ([]byte, bool, error) {
	doc := p.slots.Document(int(slot))
	if doc == nil || doc.ID == "" {
		return dst, false, nil
	}
	return jsondoc.AppendString(dst, doc.ID), true, nil
}

// counterValue is the column counter('name') or counter(document, 'name'), which holds the
// counter's total.
type counterValue struct {
	owner field // a document alias, or a field that holds a document ID
	name  stringOperand
}

func (pl *planner) counterColumn(c *rql.Call) (value columnValue, name string) {
	v := &counterValue{}
	pl.readsRelated = true
	if len(c.Args) > 1 {
		path, ok := c.Args[0].(*rql.Path)
		if !ok {
			pl.reject(c.Args[0].Position(), "with two arguments, the first argument of counter() must be a document", "write an alias, or a field with an id")
			return nil, ""
		}
		v.owner = pl.resolveField(path)
	}
	last := c.Args[len(c.Args)-1]
	if path, ok := last.(*rql.Path); ok && len(path.Segments) == 1 {
		// The .NET client writes the name without quotes. A document that has such a field means its value.
		v.name = stringOperand{text: path.Text(), from: &field{pl.scope.Bind(path, binding.Output)}}
	} else {
		v.name = pl.stringOperand(last)
	}
	return v, v.name.columnName(last)
}

func (c *counterValue) append(dst []byte, p *projector) ([]byte, bool, error) {
	id, name := p.referencedID(&c.owner), c.name.eval(p)
	if id == "" || name == "" {
		return dst, false, nil
	}
	found, ok, err := p.r.db.Store.Counter(p.r.tx, id, name)
	if err != nil || !ok {
		return dst, false, err
	}
	return strconv.AppendInt(dst, found.Total, 10), true, nil
}

// compareExchangeValue is the column cmpxchg(key).path.
type compareExchangeValue struct {
	key  stringOperand
	path fieldpath.Path
}

func (pl *planner) compareExchangeColumn(c *rql.Call) (value columnValue, name string) {
	v := &compareExchangeValue{key: pl.stringOperand(c.Args[0])}
	pl.readsCompareExchange = true
	name = v.key.columnName(c.Args[0])
	for _, s := range c.Member {
		v.path = append(v.path, fieldpath.Step{Name: s.Name, EachItem: s.Array})
		name = s.Name
	}
	return v, name
}

func (c *compareExchangeValue) append(dst []byte, p *projector) ([]byte, bool, error) {
	key := c.key.eval(p)
	if key == "" || p.r.db.CompareExchange == nil {
		return dst, false, nil
	}
	found, ok, err := p.r.db.CompareExchange.CompareExchange(key)
	if err != nil || !ok {
		return dst, false, err
	}
	dst, ok = c.path.AppendJSON(dst, found.Root())
	return dst, ok, nil
}

// stringOperand is a string that is either fixed in the query or read from a field of each row.
type stringOperand struct {
	text string // if from is set, the string for a row without that field
	from *field
}

func (pl *planner) stringOperand(v rql.Value) stringOperand {
	switch v := v.(type) {
	case *rql.StringLit:
		return stringOperand{text: v.Text}
	case *rql.Path:
		f := pl.resolveField(v)
		return stringOperand{from: &f}
	case *rql.Param:
		value, err := pl.params.get(v)
		if err != nil {
			pl.fail(err)
		} else if value.Kind() != jsondoc.String {
			pl.fail(&ParameterError{Pos: v.Pos, Name: v.Name, Reason: "must be a string"})
		}
		return stringOperand{text: value.Str()}
	}
	pl.reject(v.Position(), "expected a string, found "+rql.FormatValue(v), "")
	return stringOperand{}
}

// columnName returns the default name of a column that has o as its argument. arg is that argument
// as written in the query.
func (o *stringOperand) columnName(arg rql.Value) string {
	if o.from != nil {
		return o.from.Label
	}
	if p, ok := arg.(*rql.Param); ok && o.text == "" {
		return p.Name
	}
	return o.text
}

func (o *stringOperand) eval(p *projector) string {
	if o.from == nil {
		return o.text
	}
	if v, ok := p.firstValue(o.from); ok {
		return v.Str()
	}
	return o.text
}
