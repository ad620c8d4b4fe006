package transform

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/timestamp"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/tasks/connection"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// functions.js passes these numbers to Emit to set a property of the last output row. All other
// numbers identify targets.
const (
	emitPartitions = -1
	emitRoutingKey = -2
	emitAttributes = -3
)

// nullPartition is the partition value that readers of Hive-style directories interpret as null.
const nullPartition = "__HIVE_DEFAULT_PARTITION__"

// Emit receives the output of loadTo. If number is the index of a target, text is the JSON body of
// a new row. If number is one of the constants above, text is the JSON value of that property of
// the last row.
func (r *run) Emit(number int, text []byte) (err error) {
	if r.inBehavior {
		return errorf("a behavior function cannot call loadTo")
	}
	if text == nil {
		return errorf("loadTo() takes an object, not undefined")
	}
	if r.parsed, err = r.parser.Append(r.parsed[:0], text); err != nil {
		return errorf("loadTo(): %v", err)
	}
	doc, targetCount := jsondoc.Doc(r.parsed), len(r.transformer.targets)
	switch {
	case number >= 0 && number < targetCount:
		return r.addRow(r.transformer.targets[number], doc)
	case number >= targetCount && number-targetCount < len(r.computedTargets):
		return r.addRow(r.computedTargets[number-targetCount], doc)
	case len(r.outputRows) == 0:
	case number == emitPartitions:
		return setPartitions(&r.outputRows[len(r.outputRows)-1], doc.Root())
	case number == emitRoutingKey && r.transformer.def.BrokerType != connection.RabbitMQ:
		return errorf("only RabbitMQ has routing keys: give {PartitionKey: ...} to choose a partition")
	case number == emitRoutingKey:
		r.outputRows[len(r.outputRows)-1].RoutingKey = doc.Root().Str()
		return nil
	case number == emitAttributes:
		return setAttributes(&r.outputRows[len(r.outputRows)-1].Attributes, doc.Root())
	}
	return errorf("scripts must not call $emit()")
}

// addRow adds an output row with a copy of body, in which markers and metadata are treated as
// rewriteBody describes. It enforces the limits on the output for one document.
func (r *run) addRow(target string, body jsondoc.Doc) (err error) {
	if kind := body.Root().Kind(); kind != jsondoc.Object {
		return errorf("loadTo() takes an object, not %s", withArticle(kind))
	}
	if len(r.outputRows) == rowsMax {
		return errorf("a document can produce at most %d rows", rowsMax)
	}
	if r.transformer.isRaven() && strings.EqualFold(target, r.feedRow.Collection) && r.sourceIDRow() != nil {
		return errorf("the document is loaded to its own collection %s twice, and both would have its ID: load the others to another collection",
			target)
	}
	row := load.Row{Target: target}
	_, hasMetadata := body.Root().Field(docrow.MetadataName)
	hasWrappers := len(r.transformer.typeNames) > 0 ||
		r.transformer.hasMarkers && bytes.Contains(body.Text(), []byte(marker))
	if hasWrappers || hasMetadata && !r.transformer.isRaven() {
		if r.text, err = r.rewriteBody(r.text[:0], body.Root(), &row, hasWrappers); err != nil {
			return err
		}
		if r.parsed, err = r.parser.Append(r.parsed[:0], r.text); err != nil {
			return errorf("loadTo(): %v", err)
		}
		body = r.parsed
	}
	if r.bodyBytes += len(body.Text()); r.bodyBytes > outputBytesMax && r.transformer.program != nil {
		return errorf("a document can produce at most %d MiB of JSON", outputBytesMax>>20)
	}
	row.Body = slices.Clone(body)
	r.outputRows = append(r.outputRows, row)
	return nil
}

// sourceIDRow returns the output row whose target is the source document's own collection, or nil.
// A document database stores that row under the source document's ID, and all other rows under
// derived IDs.
func (r *run) sourceIDRow() *load.Row {
	for i := range r.outputRows {
		if strings.EqualFold(r.outputRows[i].Target, r.feedRow.Collection) {
			return &r.outputRows[i]
		}
	}
	return nil
}

func withArticle(kind jsondoc.Kind) string {
	switch kind {
	case jsondoc.Null:
		return "null"
	case jsondoc.Array, jsondoc.Object:
		return "an " + kind.String()
	default:
		return "a " + kind.String()
	}
}

// scalarString converts a JSON string, number or boolean to a string.
func scalarString(v jsondoc.Value) (text string, ok bool) {
	switch v.Kind() {
	case jsondoc.String:
		return v.Str(), true
	case jsondoc.Number, jsondoc.Bool:
		return string(v.Raw()), true
	default:
		return "", false
	}
}

// setPartitions sets row.Partitions from levels, a JSON array with one [name, value] pair for each
// level of the folder hierarchy.
func setPartitions(row *load.Row, levels jsondoc.Value) error {
	for level := range levels.Items() {
		if level.Len() != 2 {
			return errorf("a partition must have a name and a value")
		}
		p := load.Partition{Name: level.At(0).Str(), Value: nullPartition}
		if text, ok := scalarString(level.At(1)); ok {
			p.Value = text
		} else if !level.At(1).IsNull() {
			return errorf("the partition %q takes a string, a number or a date, not %s", p.Name, withArticle(level.At(1).Kind()))
		}
		row.Partitions = append(row.Partitions, p)
	}
	return nil
}

// attributeNames lists the message attributes that a script can set. setAttributes relies on the
// order: the string attributes come first, in the order of its slice of field pointers, and Time is
// last.
var attributeNames = []string{"Id", "Type", "Source", "PartitionKey", "DataSchema", "Subject", "Time"}

func setAttributes(a *load.Attributes, attributes jsondoc.Value) (err error) {
	if attributes.Kind() != jsondoc.Object {
		return errorf("the attributes of a message must be an object, not %s", withArticle(attributes.Kind()))
	}
	fields := []*string{&a.ID, &a.Type, &a.Source, &a.PartitionKey, &a.DataSchema, &a.Subject}
	for name, v := range attributes.Fields() {
		text, isScalar := scalarString(v)
		switch i := slices.IndexFunc(attributeNames, func(known string) bool { return strings.EqualFold(known, name) }); {
		case i < 0:
			return errorf("a message has no attribute %q: the attributes are %s", name, strings.Join(attributeNames, ", "))
		case v.IsNull():
		case i == len(fields):
			if a.Time, err = parseTime(v); err != nil {
				return err
			}
		case !isScalar:
			return errorf("the attribute %s takes a string, not %s", name, withArticle(v.Kind()))
		default:
			*fields[i] = text
		}
	}
	return nil
}

func parseTime(v jsondoc.Value) (time.Time, error) {
	at, err := timestamp.ParseDate(v.Str())
	if err != nil {
		return at, errorf("%.100s is not a time: give a Date, or a string such as 2026-01-31T12:00:00Z", v.Raw())
	}
	return at, nil
}
