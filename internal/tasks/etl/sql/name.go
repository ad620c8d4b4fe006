package sql

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// Table is a table that a task declares.
type Table struct {
	DeclaredName string   // the name as written in the definition
	NameParts    []string // parts of the name as the server stores them; the last is the table name
	IDColumn     string   // name of the ID column as the server stores it
	// InsertOnly means that rows are never deleted, so the rows of a document's earlier versions
	// remain.
	InsertOnly bool

	QuotedName, QuotedIDColumn string // quoted table and ID column names, for use in statements
}

// Quote quotes an identifier for use in a statement.
func (d *Dialect) Quote(name string) string {
	end := d.Quotes[1:]
	return d.Quotes[:1] + strings.ReplaceAll(name, end, end+end) + end
}

// fold returns the identifier that the server would use for name if it were unquoted. The result is
// still quoted in statements, which allows a column to be called "order".
func (d *Dialect) fold(name string) string {
	if !d.CaseSensitive {
		return name
	}
	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf {
			return r // PostgreSQL folds only ASCII letters in UTF-8.
		}
		return unicode15.ToLowerRune(r)
	}, name)
}

// columnKey returns a key that is equal for all names that refer to the same column.
func (d *Dialect) columnKey(column string) string {
	if d.CaseSensitive {
		return column
	}
	return unicode15.ToLower(column)
}

func isValidName(name string) bool {
	return name != "" && len(name) <= nameBytesMax && utf8.ValidString(name) && !strings.ContainsFunc(name, unicode.IsControl)
}

// splitName parses a qualified name such as sales.Orders or "my.schema"."Orders". A part without
// quotes is folded (see fold) unless keepCase is set.
func (d *Dialect) splitName(name string, keepCase bool) (parts []string, ok bool) {
	for rest := name; ; {
		var part string
		if quoted, isQuoted := strings.CutPrefix(rest, d.Quotes[:1]); isQuoted {
			if part, rest, ok = cutQuoted(quoted, d.Quotes[1:]); !ok {
				return nil, false
			}
		} else {
			end := strings.IndexByte(rest+".", '.')
			if part, rest = rest[:end], rest[end:]; !keepCase {
				part = d.fold(part)
			}
		}
		if parts = append(parts, part); !isValidName(part) || rest != "" && rest[0] != '.' {
			return nil, false
		}
		if rest == "" {
			return parts, true
		}
		rest = rest[1:]
	}
}

// cutQuoted splits text at the closing quote. A doubled quote is a literal quote character.
func cutQuoted(text, quote string) (inside, rest string, ok bool) {
	for {
		before, after, found := strings.Cut(text, quote)
		if inside += before; !found || !strings.HasPrefix(after, quote) {
			return inside, after, found
		}
		inside, text = inside+quote, after[1:]
	}
}

func (d *Dialect) parseTable(t etldef.Table, keepCase bool) (*Table, error) {
	parts, ok := d.splitName(t.TableName, keepCase)
	if !ok || len(parts) > 2 {
		return nil, Invalidf("SqlTables: %q is not the name of a table: use table or schema.table, with %s around a part that has a dot",
			t.TableName, d.Quotes)
	}
	id, ok := d.splitName(t.DocumentIDColumn, keepCase)
	if !ok || len(id) > 1 {
		return nil, Invalidf("SqlTables: %q is not the name of a column: put %s around one that has a dot", t.DocumentIDColumn, d.Quotes)
	}
	quoted := make([]string, len(parts))
	for i, part := range parts {
		quoted[i] = d.Quote(part)
	}
	return &Table{
		DeclaredName: t.TableName, NameParts: parts, IDColumn: id[0], InsertOnly: t.InsertOnlyMode,
		QuotedName: strings.Join(quoted, "."), QuotedIDColumn: d.Quote(id[0]),
	}, nil
}

// catalog holds the tables of a task. It is immutable.
type catalog struct {
	// declared holds all tables of the task's definition, in its order.
	declared []*Table
	// byTarget maps the names by which a script can refer to a table, in lower case, to that table.
	// Each table is listed under its name as declared, and under its name without the schema. The
	// entry is nil for an ambiguous unqualified name.
	byTarget map[string]*Table
	used     []*Table // the tables that this transform uses, in the order of the definition
}

// newCatalog parses the tables of the definition, and determines which of them the transform uses:
// the tables that its script names, or all tables if the script computes names.
func newCatalog(d *Dialect, o *load.Options) (*catalog, error) {
	c := &catalog{byTarget: map[string]*Table{}}
	for _, declared := range o.Definition.Tables {
		// A transform that reads revisions keeps the rows of every revision, so its tables are
		// insert-only.
		declared.InsertOnlyMode = declared.InsertOnlyMode || o.Transform.Revisions
		t, err := d.parseTable(declared, o.Definition.QuoteTables)
		if err != nil {
			return nil, err
		}
		unqualified := unicode15.ToLower(t.NameParts[len(t.NameParts)-1])
		if _, taken := c.byTarget[unqualified]; taken {
			c.byTarget[unqualified] = nil
		} else {
			c.byTarget[unqualified] = t
		}
		c.declared = append(c.declared, t)
	}
	for _, t := range c.declared {
		c.byTarget[unicode15.ToLower(t.DeclaredName)] = t
	}
	targets, usesAllTables := o.Targets, o.AnyTarget
	if strings.TrimSpace(o.Transform.Script) == "" && len(o.Transform.Collections) > 0 {
		// A transform without a script uses only the tables of its collections. Otherwise it would
		// delete the rows that other transforms produced from the same documents.
		targets, usesAllTables = o.Transform.Collections, false
	}
	named := map[*Table]bool{}
	for _, target := range targets {
		t, err := c.find(target)
		if err != nil {
			return nil, err
		}
		named[t] = true
	}
	for _, t := range c.declared {
		if usesAllTables || named[t] {
			c.used = append(c.used, t)
		}
	}
	return c, nil
}

// find returns the table that a script's target name refers to.
func (c *catalog) find(target string) (*Table, error) {
	t, known := c.byTarget[unicode15.ToLower(target)]
	switch {
	case t != nil:
		return t, nil
	case known:
		return nil, Invalidf("SqlTables has %.100q in several schemas: name one, as in loadTo('schema.table', row)", target)
	}
	var names []string
	for _, t := range c.declared {
		names = append(names, t.DeclaredName)
	}
	return nil, Invalidf("the table %.100q is not in SqlTables%s", target, suggestName(target, names, ": add it there"))
}
