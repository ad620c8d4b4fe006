package etldef

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/cron"
	"github.com/rookerydb/rookery/internal/tasks/connection"
)

// Check returns an *Error for the first problem in d. It does not check the task's name, which the
// cluster validates.
func (d *Definition) Check() error {
	if d.ConnectionStringName == "" {
		return invalidf("ConnectionStringName", "name the connection string of the destination")
	}
	if d.EtlType == connection.AI {
		return cmp.Or(d.Embeddings.check(), d.checkOptions())
	}
	return cmp.Or(d.checkTransforms(), d.checkTargets(), d.checkOptions())
}

func (d *Definition) checkTransforms() error {
	if len(d.Transforms) == 0 {
		return invalidf("Transforms", `add at least one, such as {"Collections":["Orders"],"Script":"loadToOrders(this)"}`)
	}
	if err := checkNames("Transforms[%d].Name", d.Transforms, TransformsMax, func(t Transform) string { return t.Name }); err != nil {
		return err
	}
	for i, t := range d.Transforms {
		if err := t.check(fmt.Sprintf("Transforms[%d]", i)); err != nil {
			return err
		}
	}
	return nil
}

// check checks one transform. property is its path in the definition, such as Transforms[0], for
// errors.
func (t *Transform) check(property string) error {
	switch {
	case len(t.Name) > TransformNameBytesMax:
		return invalidf(property+".Name", "it is longer than %d bytes", TransformNameBytesMax)
	case t.ApplyToAllDocuments && len(t.Collections) > 0:
		return invalidf(property, "use either Collections or ApplyToAllDocuments")
	case !t.ApplyToAllDocuments && len(t.Collections) == 0:
		return invalidf(property+".Collections", "name at least one collection, or set ApplyToAllDocuments")
	case slices.ContainsFunc(t.Collections, func(c string) bool { return strings.EqualFold(c, "@failed-deliveries") }):
		return invalidf(property+".Collections", "@failed-deliveries cannot be a source, as the task itself writes to it")
	}
	return checkNames(property+".Collections[%d]", t.Collections, CollectionsMax, func(c string) string { return c })
}

// checkTargets checks the tables, indexes and queues that d declares.
func (d *Definition) checkTargets() error {
	tableName := func(t Table) string { return t.TableName }
	err := cmp.Or(
		checkNames("SqlTables[%d].TableName", d.Tables, TargetsMax, tableName),
		checkNames("OlapTables[%d].TableName", d.OlapTables, TargetsMax, tableName),
		checkNames("ElasticIndexes[%d].IndexName", d.ElasticIndexes, TargetsMax, func(x Index) string { return x.IndexName }),
		checkNames("Queues[%d].Name", d.Queues, TargetsMax, func(q Queue) string { return q.Name }),
	)
	if err != nil || d.EtlType != connection.SQL {
		return err
	}
	if len(d.Tables) == 0 {
		return invalidf("SqlTables", `declare each table that the scripts load to, such as {"TableName":"orders","DocumentIdColumn":"id"}`)
	}
	for i, t := range d.Tables {
		if err := checkName(fmt.Sprintf("SqlTables[%d].DocumentIdColumn", i), t.DocumentIDColumn); err != nil {
			return err
		}
	}
	return nil
}

func (d *Definition) checkOptions() error {
	if err := cmp.Or(checkSeconds("LoadRequestTimeoutInSec", d.LoadRequestTimeoutInSec),
		checkSeconds("CommandTimeout", d.CommandTimeout)); err != nil {
		return err
	}
	if d.EtlType != connection.Olap {
		return nil
	}
	if d.Format != "" && !strings.EqualFold(d.Format, "Parquet") {
		return invalidf("Format", "%.64q is not supported: use Parquet", d.Format)
	}
	if _, err := cron.Parse(d.Schedule()); err != nil {
		return invalidf("RunFrequency", "%v", err)
	}
	return nil
}

func checkSeconds(property string, seconds *int) error {
	if seconds != nil && (*seconds < 0 || *seconds > timeoutSecondsMax) {
		return invalidf(property, "use 0 to %d seconds, not %d", timeoutSecondsMax, *seconds)
	}
	return nil
}

// checkNames checks that list has at most limit items, and that each has a valid name that is
// unique, ignoring case. property is the path of a name in the definition, for errors, with a %d
// for the item's position in list.
func checkNames[T any](property string, list []T, limit int, nameOf func(T) string) error {
	if len(list) > limit {
		return invalidf(property[:strings.LastIndex(property, "[")], "there are %d, and the limit is %d", len(list), limit)
	}
	for i, item := range list {
		itemProperty, name := fmt.Sprintf(property, i), nameOf(item)
		if err := checkName(itemProperty, name); err != nil {
			return err
		}
		if slices.ContainsFunc(list[:i], func(other T) bool { return strings.EqualFold(nameOf(other), name) }) {
			return invalidf(itemProperty, "%q is listed twice; names are case-insensitive", name)
		}
	}
	return nil
}

func checkName(property, name string) error {
	switch {
	case strings.TrimSpace(name) == "":
		return invalidf(property, "it must not be empty")
	case len(name) > TargetNameBytesMax:
		return invalidf(property, "it is longer than %d bytes", TargetNameBytesMax)
	case strings.ContainsFunc(name, unicode.IsControl):
		return invalidf(property, "%q has a control character", name)
	}
	return nil
}
