package released

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// recordedResponse is a request to a server on one of the data directories, and the response that a
// release gave.
type recordedResponse struct {
	Data   string // "stopped" or "killed"
	Ask    string // the request, as "METHOD PATH BODY"
	Status int
	Answer json.RawMessage // the comparable part of the response; see sendRecorded
}

// sendRecorded sends a request of the form "METHOD PATH BODY", and returns the status and the part
// of the response that must not change between releases, as JSON. For an error, that part is the
// exception class. For PUT, PATCH and DELETE, it is empty, so that only the status counts.
//
// There are two pseudo-methods: SUM is a GET whose documents are reduced to a hash, and RUN is a
// POST of which only the status counts.
func (s *server) sendRecorded(request string) (int, json.RawMessage, error) {
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")
	verb := method
	switch method {
	case "SUM":
		verb = "GET"
	case "RUN":
		verb = "POST"
	}
	status, got, err := s.request(verb, path, body)
	if err != nil {
		return 0, nil, err
	}
	properties, isObject := asObject(got)
	switch {
	case status >= 400: // messages may change, but the exception class that programs check may not
		if class, ok := properties.get("Type"); ok {
			return status, object{{"Type", class}}.text(), nil
		}
		return status, json.RawMessage("{}"), nil
	case slices.Contains([]string{"RUN", "PUT", "PATCH", "DELETE"}, method):
		// these responses contain new change vectors and times
		return status, json.RawMessage("{}"), nil
	case method == "SUM":
		sum, err := hashDocuments(properties)
		return status, sum, err
	case !isObject && !json.Valid(got):
		return status, hashValue(got), nil
	}
	return status, got, nil
}

// hashDocuments returns the number and the hash of the documents in a response. The hash covers all
// their fields, and the metadata properties that every release has.
func hashDocuments(response object) (json.RawMessage, error) {
	results, _ := response.get("Results")
	documents, ok := asArray(results)
	if !ok {
		return nil, fmt.Errorf("the response has no Results")
	}
	var text bytes.Buffer
	for _, document := range documents {
		properties, _ := asObject(document)
		for _, prop := range properties {
			if prop.name != "@metadata" {
				fmt.Fprintf(&text, "%s:%s\n", prop.name, prop.value)
				continue
			}
			metadata, _ := asObject(prop.value)
			for _, name := range []string{"@id", "@collection", "@change-vector", "@last-modified", "@flags"} {
				value, ok := metadata.get(name)
				// earlier releases returned "@empty" for a document without a collection
				if !ok && name == "@collection" {
					value = json.RawMessage(`"@empty"`)
				}
				fmt.Fprintf(&text, "%s:%s\n", name, string(value))
			}
		}
	}
	return json.RawMessage(fmt.Sprintf(`{"Documents":%d,"Sum":%s}`, len(documents), hashValue(text.Bytes()))), nil
}

// correctedQueries lists substrings of queries that earlier releases answered wrongly: a time
// series index returned documents instead of its index entries. For these queries, only the status
// is compared with the recording.
var correctedQueries = []string{"from index 'Users/Steps'"}

func isCorrectedResponse(response recordedResponse) bool {
	return slices.ContainsFunc(correctedQueries, func(part string) bool { return strings.Contains(response.Ask, part) })
}

// volatileProperties lists the response properties that hold times, rates or sizes, and therefore
// differ each time the data is opened. They are never removed from documents.
var volatileProperties = strings.Fields(`
	DurationInMs IndexTimestamp LastQueryTime ResultEtag LastQueryingTime LastIndexingTime MappedPerSecondRate ReducedPerSecondRate
	SizeOnDisk TempBuffersSizeOnDisk Storage Pager MapAttempts MapSuccesses MapReferenceAttempts MapReferenceSuccesses ReduceAttempts ReduceSuccesses
	LastProcessedDocumentEtag LastProcessedTombstoneEtag DocumentLag TombstoneLag CountOfTombstones CountOfCompareExchangeTombstones
	NumberOfTransactionMergerQueueOperations IsStale Stale LastDatabaseEtag LastDocEtag DatabaseChangeVector RaftCommandIndex IndexTimings
	CountOfTimeSeriesDeletedRanges Is64Bit Stamp Etag LastRangeAt CreatedTimestamp CountOfIndexes MaxNumberOfOutputsPerDocument`)

// inlineValueBytesMax is the size up to which a document's field is recorded verbatim. A longer
// value is recorded as a hash.
const inlineValueBytesMax = 1000

// normalize returns the part of a response that is recorded. It drops volatile properties, and
// hashes long fields of documents. A document is any object that has the property "@metadata".
func normalize(raw json.RawMessage) json.RawMessage {
	if items, ok := asArray(raw); ok {
		for i, item := range items {
			items[i] = normalize(item)
		}
		return arrayText(items)
	}
	properties, ok := asObject(raw)
	if !ok {
		return raw
	}
	if _, ok := properties.get("@metadata"); ok {
		for i, prop := range properties {
			if len(prop.value) > inlineValueBytesMax {
				properties[i].value = hashValue(prop.value)
			}
		}
		return properties.text()
	}
	properties = slices.DeleteFunc(properties, func(prop property) bool { return slices.Contains(volatileProperties, prop.name) })
	for i, prop := range properties {
		properties[i].value = normalize(prop.value)
	}
	return properties.text()
}

// diffResponse describes the first difference between a response and its recording, or returns "".
// A later release may add properties, except to documents, whose fields are compared byte for byte
// and in order.
func diffResponse(location string, want, got json.RawMessage) string {
	if isHashed(want) {
		if !isHashed(got) {
			got = hashValue(got)
		}
		return diffBytes(location, want, got)
	}
	if wants, ok := asArray(want); ok {
		return diffArray(location, wants, got)
	}
	wants, ok := asObject(want)
	if !ok {
		return diffBytes(location, want, got)
	}
	gotObject, ok := asObject(got)
	if !ok {
		return diffBytes(location, want, got)
	}
	if _, ok := wants.get("@metadata"); ok {
		return diffDocument(location, wants, gotObject)
	}
	for _, prop := range wants {
		if slices.Contains(volatileProperties, prop.name) { // recorded before it was known to be volatile
			continue
		}
		if diff := diffProperty(location, prop, gotObject, diffResponse); diff != "" {
			return diff
		}
	}
	return ""
}

// isReplacementIndex reports whether item is a side-by-side index, which a newer version builds
// while the old index still serves queries.
func isReplacementIndex(item json.RawMessage) bool {
	properties, _ := asObject(item)
	name, _ := properties.get("Name")
	return bytes.HasPrefix(name, []byte(`"ReplacementOf/`))
}

// diffArray is diffResponse for a recorded array. It ignores the side-by-side indexes in got, which
// an upgrade may have started.
func diffArray(location string, wants []json.RawMessage, got json.RawMessage) string {
	items, _ := asArray(got)
	items = slices.DeleteFunc(items, isReplacementIndex)
	if len(items) != len(wants) {
		return fmt.Sprintf("%s: %d items before, %d now", location, len(wants), len(items))
	}
	for i := range wants {
		if diff := diffResponse(fmt.Sprintf("%s[%d]", location, i), wants[i], items[i]); diff != "" {
			return diff
		}
	}
	return ""
}

// diffDocument is diffResponse for a recorded document. Only its metadata may gain properties.
func diffDocument(location string, wants, gotObject object) string {
	if !slices.EqualFunc(wants, gotObject, func(a, b property) bool { return a.name == b.name }) {
		return diffBytes(location, wants.text(), gotObject.text())
	}
	for _, prop := range wants {
		compare := diffBytes
		if prop.name == "@metadata" || isHashed(prop.value) {
			compare = diffResponse
		}
		if diff := diffProperty(location, prop, gotObject, compare); diff != "" {
			return diff
		}
	}
	return ""
}

// diffProperty looks up the recorded property want in gotObject, and returns the difference that
// compare finds between the two values. A missing property is also a difference.
func diffProperty(location string, want property, gotObject object, compare func(location string, want, got json.RawMessage) string) string {
	if want.name == "@index-score" { // relevance scores may change between releases
		return ""
	}
	got, ok := gotObject.get(want.name)
	// Earlier releases added "@collection":"@empty" to a document without a collection. Such a
	// document is now returned without that property.
	if !ok && want.name == "@collection" && string(want.value) == `"@empty"` {
		return ""
	}
	if !ok {
		return fmt.Sprintf("%s.%s is gone; it was %.300s", location, want.name, want.value)
	}
	return compare(location+"."+want.name, want.value, got)
}

func diffBytes(location string, want, got json.RawMessage) string {
	if bytes.Equal(want, got) {
		return ""
	}
	return fmt.Sprintf("%s: %.300s before, %.300s now", location, want, got)
}
