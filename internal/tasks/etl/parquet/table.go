package parquet

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/etl/etldef"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// Every file has these columns in addition to the columns from the script.
const (
	defaultIDColumn = "_id"
	secondsColumn   = "_lastModifiedTime" // in Unix seconds, which readers of RavenDB's files expect
	timeColumn      = "_lastModified"     // precise enough to decide which of two rows is newer
)

// deletesFolder has one subfolder for each table, whose files list the deleted documents. Deletes
// cannot be stored with the table's rows, because the partition of a deleted document is unknown.
const deletesFolder = "_deleted"

// tableOptions holds the settings of one table from the task definition. declaredKinds holds the
// explicit column kinds, by name.
type tableOptions struct {
	idColumn      string
	declaredKinds map[string]kind
}

func newTableOptions(t etldef.Table) (tableOptions, error) {
	options := tableOptions{idColumn: cmp.Or(t.DocumentIDColumn, defaultIDColumn), declaredKinds: map[string]kind{}}
	if strings.EqualFold(options.idColumn, secondsColumn) || strings.EqualFold(options.idColumn, timeColumn) {
		return options, objstore.Invalidf("table %s: DocumentIdColumn cannot be %s, which holds the modification time", t.TableName, options.idColumn)
	}
	spellings := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(t.Columns)) {
		key := unicode15.ToLower(name)
		if other := cmp.Or(options.reservedSpelling(name), spellings[key], name); other != name {
			return options, objstore.Invalidf("table %s: %v", t.TableName, newCaseError(name, other))
		}
		spellings[key] = name
		typeName := t.Columns[name]
		k := slices.IndexFunc(kindNames[:], func(known string) bool { return strings.EqualFold(known, typeName) })
		if k <= int(kindNull) {
			return options, objstore.Invalidf("table %s: column %s has the unknown type %q: use one of %s", t.TableName, name,
				typeName, strings.Join(kindNames[1:], ", "))
		}
		options.declaredKinds[name] = kind(k)
	}
	return options, nil
}

// reservedSpelling returns the ID or time column that has the given name in any case, or "".
func (o tableOptions) reservedSpelling(name string) string {
	for _, reserved := range []string{o.idColumn, secondsColumn, timeColumn} {
		if strings.EqualFold(name, reserved) {
			return reserved
		}
	}
	return ""
}

func newCaseError(name, other string) error {
	return fmt.Errorf("the columns %.100q and %.100q differ only in case, which query engines ignore: rename the first", name, other)
}

// table holds the rows of a batch that share one schema.
type table struct {
	tableOptions
	columns    map[string]*column // by lower-case name, because query engines ignore case
	partitions map[string][]row   // by folder
}

// row is an output row of the script, with the change that produced it. A row that records a
// deleted document has no Body.
type row struct {
	change *load.Change
	*load.Row
}

// hasValue reports whether the named field holds an attachment or a value other than null.
func (r row) hasValue(name string) bool {
	_, isBlob := r.Blobs[name]
	v, _ := r.Body.Root().Field(name)
	return isBlob || !v.IsNull()
}

// Render groups the rows of b by table and partition, and builds one file in memory for each
// partition.
func (d *destination) Render(b *load.Batch) (load.Rendered, error) {
	tables, refused := map[string]*table{}, map[int]error{}
	add := func(folder string, r row) error {
		if tables[folder] == nil {
			tables[folder] = d.newTable(r.Target, r.Body != nil)
		}
		return tables[folder].add(folder, r)
	}
	for i := range b.Changes {
		c := &b.Changes[i]
		var err error
		for j := range c.Rows {
			err = cmp.Or(err, add(escapePathSegment(c.Rows[j].Target), row{c, &c.Rows[j]}))
		}
		if c.Deleted && c.Replaces {
			for _, name := range d.candidateTables(c) {
				err = cmp.Or(err, add(deletesFolder+"/"+escapePathSegment(name), row{c, &load.Row{Target: name}}))
			}
		}
		if err != nil {
			refused[i] = err
		}
	}
	if len(refused) > 0 {
		return nil, &load.RefusedError{Changes: refused, Err: refused[slices.Min(slices.Collect(maps.Keys(refused)))]}
	}
	var all files
	for _, name := range slices.Sorted(maps.Keys(tables)) {
		t := tables[name]
		if len(t.columns) > columnsMax {
			return nil, &load.RefusedError{
				Err: fmt.Errorf("table %s would have %d columns, and the limit is %d: put such properties into an object, which becomes one column",
					name, len(t.columns), columnsMax),
			}
		}
		columns := t.finalColumns()
		for _, folder := range slices.Sorted(maps.Keys(t.partitions)) {
			f, err := newFile(folder, t.idColumn, columns, t.partitions[folder])
			if err != nil {
				return nil, err
			}
			all = append(all, f)
		}
	}
	return all, nil
}

// candidateTables returns the tables that may contain earlier rows of the document that c changes.
func (d *destination) candidateTables(c *load.Change) []string {
	names := slices.Clone(d.options.Targets)
	switch {
	case d.options.Transform.Script == "":
		names = append(names, c.Collection)
	case d.options.AnyTarget:
		for _, t := range d.options.Definition.OlapTables {
			names = append(names, t.TableName)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// newTable returns an empty table with the options of the named table. hasScriptColumns is false
// for a table of deleted documents, which has only the ID and time columns.
func (d *destination) newTable(name string, hasScriptColumns bool) *table {
	t := &table{tableOptions: d.tables[unicode15.ToLower(name)], columns: map[string]*column{}, partitions: map[string][]row{}}
	t.idColumn = cmp.Or(t.idColumn, defaultIDColumn)
	for name, k := range t.declaredKinds {
		if hasScriptColumns && !t.isReserved(name) {
			t.columns[unicode15.ToLower(name)] = &column{name: name, kind: k, isDeclared: true}
		}
	}
	return t
}

// isReserved reports whether the destination fills the column itself, ignoring any value from the
// script.
func (t *table) isReserved(name string) bool {
	return name == t.idColumn || name == secondsColumn || name == timeColumn
}

// add adds r to its partition below folder, and widens the columns to hold its values. It returns
// an error if r cannot be written. An empty partition value is written as
// __HIVE_DEFAULT_PARTITION__, Hive's name for a missing value.
func (t *table) add(folder string, r row) error {
	if strings.EqualFold(r.Target, deletesFolder) {
		return fmt.Errorf("a table cannot be called %s: that folder is reserved for deleted documents", deletesFolder)
	}
	for _, p := range r.Partitions {
		folder += "/" + escapePathSegment(p.Name) + "=" + cmp.Or(escapePathSegment(p.Value), "__HIVE_DEFAULT_PARTITION__")
	}
	if err := t.checkUnicode(folder, r); err != nil {
		return err
	}
	if len(t.partitions[folder]) == 0 && objstore.CheckName(folder+"/"+strings.Repeat("x", fileNameBytes)) != nil {
		return fmt.Errorf("%.100q cannot be a folder: a name is empty, or the path of a file would have more than %d bytes",
			folder, objstore.NameBytesMax)
	}
	if part := slices.MaxFunc(strings.Split(folder, "/"), func(a, b string) int { return len(a) - len(b) }); len(part) > 255 {
		return fmt.Errorf("%.100q cannot be a folder: file systems allow 255 bytes", part)
	}
	if r.Body != nil {
		for name, value := range r.Body.Root().Fields() {
			if err := t.observeField(name, r, value); err != nil {
				return err
			}
		}
	}
	t.partitions[folder] = append(t.partitions[folder], r)
	return nil
}

// observeField creates or widens the column for one field of r. A null creates no column, unless
// the field holds an attachment.
func (t *table) observeField(name string, r row, value jsondoc.Value) error {
	k := inferKind(value)
	if blob, ok := r.Blobs[name]; ok {
		if k = kindBinary; blob.Size > blobBytesMax {
			return fmt.Errorf("attachment %q has %d bytes, and a column holds %d at most", blob.Name, blob.Size, blobBytesMax)
		}
	}
	switch {
	case k == kindNull || t.isReserved(name):
		return nil
	case name == "":
		return errors.New("a property has an empty name, which a column cannot have")
	case t.reservedSpelling(name) != "":
		return newCaseError(name, t.reservedSpelling(name))
	}
	key := unicode15.ToLower(name)
	c := t.columns[key]
	if c == nil {
		c = &column{name: strings.Clone(name)}
		t.columns[strings.Clone(key)] = c
	}
	for _, other := range c.spellings {
		if other != name && r.hasValue(other) {
			return newCaseError(name, other)
		}
	}
	if !slices.Contains(c.spellings, name) {
		c.spellings = append(c.spellings, strings.Clone(name))
	}
	return c.observe(k, value)
}

// finalColumns returns the columns from the script, sorted by name.
func (t *table) finalColumns() []column {
	columns := make([]column, 0, len(t.columns))
	for _, c := range t.columns {
		columns = append(columns, *c)
	}
	slices.SortFunc(columns, func(a, b column) int { return strings.Compare(a.name, b.name) })
	return columns
}

// escapePathSegment escapes text for use in a directory name, as Hive does. Readers decode it to
// the original text, and it cannot refer to another directory.
func escapePathSegment(text string) string {
	var name strings.Builder
	for i := range len(text) {
		if c := text[i]; c < ' ' || c == 0x7f || strings.IndexByte(`"#%'*/:<=>?[\]^{|}`, c) >= 0 ||
			(c == '.' || c == ' ') && (i == 0 || i == len(text)-1) {
			fmt.Fprintf(&name, "%%%02X", c)
		} else {
			name.WriteByte(c)
		}
	}
	return name.String()
}
