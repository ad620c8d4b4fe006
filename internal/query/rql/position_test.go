package rql_test

import (
	"reflect"
	"testing"

	"github.com/rookerydb/rookery/internal/query/rql"
)

// The position of every node is the start of its text.
func TestParse_RecordsNodePositions(t *testing.T) {
	text := "from Örders as o // ü\nwhere (o.Total > $p or exists(Ö)) and\n\tid() in ('a', 5)\norder by Due desc limit 1, 2"
	q, err := rql.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	wantNodeAt := func(n interface{ Position() rql.Pos }, line, col int, prefix string) {
		t.Helper()
		p := n.Position()
		if p.Line != line || p.Col != col || len(text) < p.Off+len(prefix) || text[p.Off:p.Off+len(prefix)] != prefix {
			t.Errorf("got %+v, want line %d, column %d at %q", p, line, col, prefix)
		}
		wantConsistentPosition(t, text, p)
	}
	and := q.Where.(*rql.And)
	or := and.Terms[0].(*rql.Or)
	compare := or.Terms[0].(*rql.Compare)
	in := and.Terms[1].(*rql.In)
	wantNodeAt(q.From, 1, 1, "from")
	wantNodeAt(q.From.NameAt, 1, 6, "Örders")
	wantNodeAt(and, 2, 7, "(o.Total")
	wantNodeAt(or, 2, 8, "o.Total")
	wantNodeAt(compare.Left, 2, 8, "o.Total")
	wantNodeAt(compare.Right, 2, 18, "$p")
	wantNodeAt(or.Terms[1], 2, 24, "exists")
	wantNodeAt(or.Terms[1].(*rql.Exists).Field, 2, 31, "Ö")
	wantNodeAt(in.Operand, 3, 2, "id()")
	wantNodeAt(in.List[0], 3, 11, "'a'")
	wantNodeAt(in.List[1], 3, 16, "5")
	wantNodeAt(q.OrderBy[0], 4, 10, "Due")
	wantNodeAt(q.Limit, 4, 19, "limit")
	wantNodeAt(q.Limit.Offset, 4, 25, "1")
}

// For every query in the corpus, line, column and offset are consistent, and no node begins before
// its parent.
func TestParse_CorpusPositionsAreConsistent(t *testing.T) {
	for _, c := range readCorpus(t) {
		q, err := rql.Parse(c.input)
		if err != nil {
			continue
		}
		walkPositions(reflect.ValueOf(q), rql.Pos{}, func(parent, p rql.Pos) {
			if p.Line == 0 { // the zero position of an absent part
				return
			}
			wantConsistentPosition(t, c.input, p)
			if p.Off < parent.Off {
				t.Errorf("%s\na node at %s begins before its parent at %s", c.input, p.LineColumn(), parent.LineColumn())
			}
		})
	}
}

// walkPositions visits every position in the tree, together with the position of the enclosing
// node.
func walkPositions(v reflect.Value, parent rql.Pos, visit func(parent, p rql.Pos)) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			walkPositions(v.Elem(), parent, visit)
		}
	case reflect.Slice:
		for i := range v.Len() {
			walkPositions(v.Index(i), parent, visit)
		}
	case reflect.Struct:
		inner := parent
		if posField := v.FieldByName("Pos"); posField.IsValid() {
			inner = posField.Interface().(rql.Pos)
			visit(parent, inner)
		}
		for i := range v.NumField() {
			if v.Type().Field(i).Name == "Pos" {
				continue
			}
			if p, ok := reflect.TypeAssert[rql.Pos](v.Field(i)); ok {
				visit(inner, p)
				continue
			}
			walkPositions(v.Field(i), inner, visit)
		}
	}
}
