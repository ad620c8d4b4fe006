package transfer

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/rookerydb/rookery/internal/base/jsondoc"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/documents/docstore"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// FileReport describes how the file of an import was interpreted. Table and Columns are set only
// for a file that has columns.
type FileReport struct {
	Format  string          `json:",omitempty"` // dump, lines, array, document, csv, xlsx or bson
	Origin  string          `json:",omitempty"` // the database system that wrote the file
	Table   *dump.TableInfo `json:",omitempty"`
	Columns []dump.Column   `json:",omitempty"`
	// Preview holds the first documents of a dry run as they would be stored, including their IDs.
	Preview []json.RawMessage `json:",omitempty"`
	// SuggestedCollection is a collection name, derived from the file name, for the documents that
	// have no collection. SuggestedID is a field that looks like a key, and could provide the IDs.
	SuggestedCollection string `json:",omitempty"`
	SuggestedID         string `json:",omitempty"`
	// SuggestedIDPrefix is the ID prefix to use with SuggestedID, so that its values do not collide
	// with the keys of other collections.
	SuggestedIDPrefix string `json:",omitempty"`
}

// findings holds what the reading goroutine has observed about the documents of the file.
type findings struct {
	dryRun       bool
	preview      []json.RawMessage
	previewBytes int
	previewFull  bool
	noCollection bool // some document of a plain file has no collection

	scriptChangedID bool // the script changed the @id of some document, which has no effect

	originalKeys originalKeys

	// keyCandidates are the fields that could still be the key. They are taken from the first
	// document that has no ID.
	keyCandidates []keyCandidate
	sampledDocs   int // number of documents that the candidates were checked against
}

// keyCandidate is a field that is named like a key, and has had a unique value in every document so
// far.
type keyCandidate struct {
	name   string
	values map[string]struct{}
}

var (
	keyNamePattern = regexp.MustCompile(`^(?i:_?id|key|uuid|guid|sku|isbn|code)$`)
	// firstColumnKeyPattern matches names such as "OrderId" and "order_no". It applies only to the
	// first column, because in later columns such names usually refer to other tables.
	firstColumnKeyPattern = regexp.MustCompile(`(?i:[ _-](id|key|code|no|number))$|[a-z](Id|ID|Key|Code|No|Number)$`)
)

// checkKeyCandidates examines a document without an ID for a field that could serve as the ID, so
// that the report can suggest it. Only a dry run searches for one: after a real import, importing
// again with the suggested field would store every document twice. A real import only checks for a
// field "id" or "_id" (see originalKeys.checkUnusedKey).
func (f *findings) checkKeyCandidates(doc jsondoc.Doc) {
	if !f.dryRun {
		f.originalKeys.checkUnusedKey(doc)
	}
	if !f.dryRun || f.sampledDocs == keySampleCount {
		return
	}
	if f.sampledDocs++; f.sampledDocs == 1 {
		pattern := firstColumnKeyPattern
		for name := range doc.Root().Fields() {
			if len(f.keyCandidates) < keyCandidatesMax && (keyNamePattern.MatchString(name) || pattern.MatchString(name)) {
				f.keyCandidates = append(f.keyCandidates, keyCandidate{name: strings.Clone(name), values: map[string]struct{}{}})
			}
			pattern = keyNamePattern
		}
	}
	f.keyCandidates = slices.DeleteFunc(f.keyCandidates, func(k keyCandidate) bool {
		key, err := extractKey(doc, k.name)
		if err != nil || docstore.CheckID(key) != nil {
			return true
		}
		key = strings.Clone(unicode15.ToLower(key))
		_, seen := k.values[key]
		k.values[key] = struct{}{}
		return seen
	})
}

// addPreview adds a document to the preview of a dry run, unless the preview is full.
func (f *findings) addPreview(id string, doc jsondoc.Doc) {
	if !f.dryRun || f.previewFull {
		return
	}
	if n := len(doc.Text()); n > previewBytesMax {
		f.previewBytes += n
		f.previewFull = true
		return
	}
	doc, err := jsondoc.Set(doc, []string{"@metadata", "@id"}, jsondoc.AppendString(nil, id))
	if err != nil {
		return // the committer's validation of the document reports the problem
	}
	if f.previewBytes += len(doc.Text()); f.previewBytes <= previewBytesMax {
		f.preview = append(f.preview, slices.Clone(doc.Text()))
	}
	f.previewFull = len(f.preview) == previewCount || f.previewBytes > previewBytesMax
}

// fileState is a copy of what the reading goroutine knows about the file so far, safe to pass to
// the committer.
type fileState struct {
	FileReport
	notes, warnings, leftOut []string
}

func (imp *importer) fileState() fileState {
	fileReport, f := imp.file.Report(), &imp.findings
	s := fileState{notes: slices.Clone(fileReport.Notes), warnings: slices.Clone(fileReport.Warnings)}
	s.Format, s.Preview, s.Columns = imp.file.Format().String(), slices.Clip(f.preview), slices.Clone(fileReport.Columns)
	for i := range s.Columns {
		s.Columns[i].Samples = slices.Clone(s.Columns[i].Samples)
	}
	if fileReport.Origin != dump.AnyOrigin {
		s.Origin = fileReport.Origin.String()
	}
	if len(fileReport.Columns) > 0 {
		s.Table = &fileReport.Table
	}
	if f.noCollection {
		s.SuggestedCollection = collectionFromFileName(imp.options.Source)
	}
	if len(f.keyCandidates) > 0 && f.sampledDocs > 1 {
		s.SuggestedID, s.SuggestedIDPrefix = f.keyCandidates[0].name, imp.options.generatedPrefix(cmp.Or(imp.options.Collection, s.SuggestedCollection))
		s.notes = append(s.notes,
			fmt.Sprintf("%q looks like a key (it is unique in the first %d documents): as the ID field, it lets a later import update these documents",
				s.SuggestedID, f.sampledDocs))
	}
	if f.scriptChangedID {
		s.warnings = append(s.warnings, "the script changed @id, which has no effect: IDs are assigned before it runs")
	}
	s.leftOut = fileReport.LeftOut
	f.originalKeys.addNotes(&s)
	if f.previewBytes > previewBytesMax {
		s.notes = append(s.notes, fmt.Sprintf("the preview is limited to %d MiB", previewBytesMax>>20))
	}
	return s
}

// collectionFromFileName derives a collection name from the file name in ImportOptions.Source:
// order_lines-2024.csv gives OrderLines. A value without a file extension is not a file name, and
// gives "".
func collectionFromFileName(source string) string {
	name, _, isFile := strings.Cut(path.Base(source), ".")
	if !isFile {
		return ""
	}
	var collection []rune
	for _, word := range strings.FieldsFunc(name, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		if runes := []rune(word); unicode.IsLetter(runes[0]) {
			collection = append(append(collection, unicode15.ToUpperRune(runes[0])), runes[1:]...)
		}
	}
	return string(collection)
}
