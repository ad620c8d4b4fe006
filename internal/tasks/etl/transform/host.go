package transform

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/query/script"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

// hostCall is a call from the script to a host function.
type hostCall struct {
	name string
	args []script.Value
}

// arg returns the i-th argument, or null if it is missing.
func (c hostCall) arg(i int) jsondoc.Value {
	if i >= len(c.args) || c.args[i].Doc == nil {
		return jsondoc.Value{}
	}
	return c.args[i].Doc.Root()
}

func (c hostCall) stringArg(i int) (string, error) {
	if v := c.arg(i); v.Kind() != jsondoc.String {
		return "", errorf("%s() takes a name, not %s", c.name, withArticle(v.Kind()))
	}
	return c.arg(i).Str(), nil
}

func jsonValue(text []byte) (script.Value, error) {
	doc, err := jsondoc.Parse(text)
	return script.Value{Doc: doc}, err
}

func numberValue(n int64) (script.Value, error) { return jsonValue(strconv.AppendInt(nil, n, 10)) }

var nullDoc, _ = jsondoc.Parse([]byte("null"))

// nullValue returns JSON null together with err, which may be nil.
func nullValue(err error) (script.Value, error) { return script.Value{Doc: nullDoc}, err }

// Call runs a host function for the script. Only functions.js calls "target", which returns the
// index of a computed target, and "lastRow", which returns the index of the last output row.
func (r *run) Call(_ context.Context, name string, args []script.Value) (script.Value, error) {
	c := hostCall{name, args}
	switch name {
	case "load", "noTracking.load", "getMetadata", "lastModified", "counter":
		return r.callDocumentFunction(c)
	case "target":
		return r.computedTarget(c.arg(0).Str())
	case "lastRow":
		return numberValue(int64(len(r.outputRows) - 1))
	case "getAttachments":
		return metadataList(r.feedRow.Extensions.Attachments)
	case "getCounters":
		return metadataList(r.feedRow.Extensions.Counters)
	case "getTimeSeries":
		return metadataList(r.feedRow.Extensions.TimeSeries)
	case "hasAttachment", "loadAttachment", "hasCounter", "loadCounter", "hasTimeSeries", "loadTimeSeries":
		return r.callExtensionFunction(c)
	case "addAttachment", "addCounter", "addTimeSeries":
		return script.Value{}, r.callAddFunction(c)
	}
	return script.Value{}, &script.UnavailableFunctionError{Name: name}
}

// metadataList returns an array from the document's metadata. A revision may store an object
// instead of an array; in that case metadataList returns the property names.
func metadataList(text []byte) (script.Value, error) {
	if len(text) == 0 {
		return jsonValue([]byte("[]"))
	}
	v, err := jsonValue(text)
	if err != nil || text[0] == '[' {
		return v, err
	}
	names := []byte{'['}
	for name := range v.Doc.Root().Fields() {
		if len(names) > 1 {
			names = append(names, ',')
		}
		names = jsondoc.AppendString(names, name)
	}
	return jsonValue(append(names, ']'))
}

// computedTarget returns the index of a target whose name the script computed at run time.
func (r *run) computedTarget(name string) (script.Value, error) {
	i := slices.Index(r.computedTargets, name)
	if i < 0 {
		if !r.transformer.hasDynamicTargets {
			return nullValue(errorf("the target %q must appear literally in the script", name))
		}
		if err := r.transformer.checkTarget(name); err != nil {
			return nullValue(err)
		}
		i, r.computedTargets = len(r.computedTargets), append(r.computedTargets, name)
	}
	return numberValue(int64(len(r.transformer.targets) + i))
}

// callDocumentFunction implements the functions that take any document ID: load(),
// noTracking.load(), getMetadata(), lastModified() and counter(). For the document that is being
// transformed, getMetadata() and lastModified() use the version in the feed row, which may be a
// revision. The load functions always read the database.
func (r *run) callDocumentFunction(c hostCall) (_ script.Value, err error) {
	id, store := c.arg(0).Str(), r.db.Store()
	doc, ok, isLoad := r.feedRow.Document, !r.feedRow.Deleted, strings.HasSuffix(c.name, "load")
	if id == "" {
		return nullValue(nil)
	}
	if isLoad || !store.SameID(id, doc.ID) {
		doc, ok, err = store.Get(r.tx, id)
	}
	switch {
	case err != nil || !ok:
		return nullValue(err)
	case isLoad:
		return script.Value{Doc: doc.Data, ID: doc.ID}, nil
	case c.name == "lastModified":
		return numberValue(doc.LastModified.UnixMilli())
	case c.name == "counter":
		found, ok, err := store.Counter(r.tx, id, c.arg(1).Str())
		if err != nil || !ok {
			return nullValue(err)
		}
		return numberValue(found.Total)
	}
	return metadataValue(&doc)
}

func metadataValue(doc *docstore.Document) (script.Value, error) {
	all, err := jsondoc.Parse(doc.AppendMetadataWithCollection(nil))
	if err != nil {
		return nullValue(err)
	}
	metadata, _ := all.Root().Field(docrow.MetadataName)
	return script.Value{Doc: metadata.Doc()}, nil
}

// callExtensionFunction implements the functions that take the name of an attachment, a counter or
// a time series. hasTimeSeries() reads an empty time range, because it needs no entries.
//
// loadAttachment() returns a marker object (see loadedExtension). So do loadCounter() and
// loadTimeSeries() if the destination is a document database, where the script may pass the result
// to addCounter() or addTimeSeries(). For other destinations they return the plain value.
func (r *run) callExtensionFunction(c hostCall) (script.Value, error) {
	name, err := c.stringArg(0)
	if err != nil {
		return nullValue(err)
	}
	var loaded loadedExtension
	switch c.name {
	case "hasAttachment", "loadAttachment":
		loaded.attachment, err = r.attachment(name)
	case "hasCounter", "loadCounter":
		loaded.counter, err = r.counter(name)
	case "hasTimeSeries":
		loaded.series, err = r.series(name, timeRange{from: 1})
	default:
		var bounds timeRange
		if bounds, err = parseTimeRange(c.arg(1), c.arg(2)); err == nil {
			loaded.series, err = r.series(name, bounds)
		}
	}
	switch {
	case err != nil:
		return nullValue(err)
	case strings.HasPrefix(c.name, "has"):
		return jsonValue(strconv.AppendBool(nil, loaded != loadedExtension{}))
	case loaded == loadedExtension{}:
		return nullValue(nil)
	case loaded.counter != nil && !r.transformer.isRaven():
		return numberValue(loaded.counter.Value)
	case loaded.series != nil && !r.transformer.isRaven():
		return jsonValue(appendEntries(nil, loaded.series.Entries))
	}
	return r.newMarker(loaded)
}

// callAddFunction implements addAttachment, addCounter and addTimeSeries. The arguments are the
// index of the output row, an optional new name, and the marker of the loaded extension; null adds
// nothing. If the change replaces earlier output, the first series that is added under a name also
// deletes all its entries at the destination.
func (r *run) callAddFunction(c hostCall) (err error) {
	i, ok := c.arg(0).Int64()
	if !ok || i < 0 || i >= int64(len(r.outputRows)) || len(c.args) < 2 || len(c.args) > 3 {
		return errorf("%s() takes the result of load%s(), optionally preceded by a new name", c.name, c.name[len("add"):])
	}
	row, arg, name := &r.outputRows[i], c.arg(len(c.args)-1), ""
	if len(c.args) == 3 {
		if name, err = c.stringArg(1); err != nil {
			return err
		}
	}
	rename := func(extensionName *string) {
		if name != "" {
			*extensionName = name
		}
	}
	switch loaded := r.resolveMarker(arg); {
	case arg.IsNull():
	case c.name == "addAttachment" && loaded.attachment != nil:
		row.Attachments = append(row.Attachments, *loaded.attachment)
		rename(&row.Attachments[len(row.Attachments)-1].Name)
	case c.name == "addCounter" && loaded.counter != nil:
		row.Counters = append(row.Counters, *loaded.counter)
		rename(&row.Counters[len(row.Counters)-1].Name)
	case c.name == "addTimeSeries" && loaded.series != nil:
		added := *loaded.series
		if rename(&added.Name); r.out.Change.Replaces &&
			!slices.ContainsFunc(row.Series, func(s load.Series) bool { return strings.EqualFold(s.Name, added.Name) }) {
			added.Deleted = []load.Range{allTime.toRange()}
		}
		row.Series = append(row.Series, added)
	default:
		return errorf("%s() takes the result of load%s()", c.name, c.name[len("add"):])
	}
	return nil
}
