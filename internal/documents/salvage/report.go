package salvage

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/rookerydb/rookery/internal/documents/docstore/docrow"
	"github.com/rookerydb/rookery/internal/storage/page"
)

// Report describes what Run has found. It is also written to report.json.
type Report struct {
	Source         string  `json:"source"`
	Output         string  `json:"output"`
	ElapsedSeconds float64 `json:"elapsedSeconds"`
	// ReadBytes is the number of bytes read from the source. The data file is read twice.
	ReadBytes int64 `json:"readBytes"`
	// MegabytesPerSecond is the size of the data file, counted once, divided by ElapsedSeconds.
	MegabytesPerSecond float64 `json:"megabytesPerSecond"`

	DataBytes int64          `json:"dataBytes"` // size of the data file; -1 if it is missing
	Headers   []HeaderReport `json:"headers"`
	Journals  JournalReport  `json:"journals"`
	Pages     PageReport     `json:"pages"`
	Rows      RowReport      `json:"rows"`
	Documents OutputReport   `json:"documents"`       // in documents.ravendbdump
	Deleted   OutputReport   `json:"possiblyDeleted"` // in possibly-deleted.ravendbdump

	// in page order; adjacent pages with the same damage form one range
	DamagedPages  []PageDamage  `json:"damagedPages"`
	DamagedValues []ValueDamage `json:"damagedValues"` // values that are known to be wholly or partly lost
	// the number of damaged pages and values beyond damagesMax, which are not listed
	Unlisted int64    `json:"unlistedDamages,omitempty"`
	Notes    []string `json:"notes,omitempty"`
}

// HeaderReport describes the state of one header file.
type HeaderReport struct {
	File    string `json:"file"`
	Problem string `json:"problem,omitempty"`
	// the transaction up to which the data file is complete, according to this header
	Transaction uint64 `json:"transaction,omitempty"`
}

// JournalReport describes what was recovered from the journals.
type JournalReport struct {
	Ignored          bool     `json:"ignored,omitempty"` // Options.IgnoreJournals was set
	Files            int      `json:"files"`
	Records          int      `json:"records"` // number of valid records
	Applied          int      `json:"applied"`
	FirstTransaction uint64   `json:"firstTransaction,omitempty"` // the first transaction that was applied
	LastTransaction  uint64   `json:"lastTransaction,omitempty"`
	Pages            int      `json:"pages"`    // number of pages that the applied records have changed
	Outdated         int      `json:"outdated"` // number of pages for which only an older version could be verified
	Problems         []string `json:"problems,omitempty"`
}

// PageReport counts pages. Each page of an overflow run is counted.
type PageReport struct {
	Total     int64            `json:"total"`
	Sound     map[string]int64 `json:"sound"`     // valid pages, by kind
	Unused    int64            `json:"unused"`    // free or never used, whatever their content
	Damaged   int64            `json:"damaged"`   // damaged, and possibly in use
	Misplaced int64            `json:"misplaced"` // valid, but stored at another page's position
}

// RowReport counts the rows that were found, including all of their versions.
type RowReport struct {
	Documents  Count `json:"documents"`
	Tombstones Count `json:"tombstones"`
	// Extensions counts the rows of extensions, revisions and conflicts. The key describes the kind
	// of row; see docrow.DescribeExtensionKind.
	Extensions map[string]Count `json:"belongings,omitempty"`
	// Unknown counts the rows of kinds that this release of Rookery does not know. The key is the
	// number of the kind. These rows are not written.
	Unknown map[string]Count `json:"unknownKinds,omitempty"`
	// Superseded counts the document rows that were not written because a newer version exists.
	Superseded int64 `json:"superseded"`
	// Uncertain counts the written documents on pages that are not known to be in use.
	Uncertain int64 `json:"uncertain"`
	// Malformed counts the rows and data pages that are invalid although the page has a valid
	// checksum. This release of Rookery cannot have written them.
	Malformed int64 `json:"malformed"`
}

// Count is a number of rows and their total size.
type Count struct {
	Count int64 `json:"count"`
	Bytes int64 `json:"bytes"`
}

func (c *Count) add(bytes int) { c.Count++; c.Bytes += int64(bytes) }

// addOtherKind counts a row that is neither a document nor a tombstone.
func (r *RowReport) addOtherKind(kind uint8, bytes int) {
	if kind == docrow.RemovalRecordKind || kind == receiptKind {
		return // the rows for removed revisions and for receipts are bookkeeping, and hold no user data
	}
	list, name := &r.Extensions, ""
	if what, ok := docrow.DescribeExtensionKind(kind); ok {
		name = what
	} else {
		list, name = &r.Unknown, strconv.Itoa(int(kind))
	}
	if *list == nil {
		*list = map[string]Count{}
	}
	c := (*list)[name]
	c.add(bytes)
	(*list)[name] = c
}

// receiptKind is the row kind of receipts (docs/internals/format/receipt.md). It is repeated here
// because package receipt imports the storage engine.
const receiptKind = 12

// OutputReport counts what was written to one file.
type OutputReport struct {
	File        string `json:"file"`
	Documents   int64  `json:"documents"`
	Revisions   int64  `json:"revisions"`
	Counters    int64  `json:"counters"`
	TimeSeries  int64  `json:"timeSeries"`
	Attachments int64  `json:"attachments"` // distinct contents
	// Versions counts conflicting versions, except for the versions that are written as documents.
	Versions      int64 `json:"versions"`
	DeletedRanges int64 `json:"deletedRanges"` // deleted ranges of time series
	Bytes         int64 `json:"bytes"`         // size of the JSON text
	FileBytes     int64 `json:"fileBytes"`     // compressed size
}

// extensionSummary formats the non-zero counts of everything except documents.
func (o *OutputReport) extensionSummary() string {
	var text strings.Builder
	for _, part := range []struct {
		what string
		n    int64
	}{
		{"revisions", o.Revisions},
		{"counters", o.Counters},
		{"time series", o.TimeSeries},
		{"attachments", o.Attachments},
		{"conflicting versions", o.Versions},
		{"deleted ranges of time series", o.DeletedRanges},
	} {
		if part.n > 0 {
			fmt.Fprintf(&text, ", %s: %d", part.what, part.n)
		}
	}
	return text.String()
}

// PageDamage is a range of pages with the same kind of damage.
type PageDamage struct {
	First  page.No `json:"first"`
	Last   page.No `json:"last"`
	Reason string  `json:"reason"`
}

// ValueDamage describes a document, or a revision, attachment, counter or time series of a
// document, that could not be written completely.
type ValueDamage struct {
	ID string `json:"id,omitempty"` // the document's ID; empty if the part with the ID is lost
	// Verified reports whether the ID has passed a checksum. If not, ID holds the unverified bytes
	// found where the row stores its ID.
	Verified bool    `json:"idVerified"`
	Page     page.No `json:"page"`
	Reason   string  `json:"reason"`
}

// HasDamage reports whether any damage was found.
func (r *Report) HasDamage() bool {
	for _, h := range r.Headers {
		if h.Problem != "" {
			return true
		}
	}
	return r.DataBytes < 0 || r.Pages.Damaged > 0 || r.Pages.Misplaced > 0 || len(r.DamagedValues) > 0 || r.Rows.Malformed > 0 ||
		len(r.Journals.Problems) > 0 || r.Journals.Outdated > 0
}

// addDamagedPage records a damaged page. It extends the previous range if that is adjacent and has
// the same reason.
func (r *Report) addDamagedPage(no page.No, reason string) {
	r.Pages.Damaged++
	if n := len(r.DamagedPages); n > 0 && r.DamagedPages[n-1].Last+1 == no && r.DamagedPages[n-1].Reason == reason {
		r.DamagedPages[n-1].Last = no
		return
	}
	if len(r.DamagedPages) == damagesMax {
		r.Unlisted++
		return
	}
	r.DamagedPages = append(r.DamagedPages, PageDamage{First: no, Last: no, Reason: reason})
}

func (r *Report) addDamagedValue(d ValueDamage) {
	if len(r.DamagedValues) == damagesMax {
		r.Unlisted++
		return
	}
	r.DamagedValues = append(r.DamagedValues, d)
}

func (r *Report) note(format string, args ...any) {
	r.Notes = append(r.Notes, fmt.Sprintf(format, args...))
}

// Summary writes a short human-readable summary of the report.
func (r *Report) Summary(w io.Writer) {
	fmt.Fprintf(w, "%s -> %s\n", r.Source, r.Output)
	for _, h := range r.Headers {
		if h.Problem != "" {
			fmt.Fprintf(w, "  %s: %s\n", h.File, h.Problem)
		}
	}
	if r.DataBytes < 0 {
		fmt.Fprintln(w, "  data: missing")
	}
	r.summarizeJournals(w)
	fmt.Fprintf(w, "  pages: %d, of which %d damaged, %d in the wrong place, %d unused\n",
		r.Pages.Total, r.Pages.Damaged, r.Pages.Misplaced, r.Pages.Unused)
	fmt.Fprintf(w, "  documents written: %d%s (%s)\n", r.Documents.Documents, r.Documents.extensionSummary(), r.Documents.File)
	fmt.Fprintf(w, "  possibly deleted:  %d%s (%s)\n", r.Deleted.Documents, r.Deleted.extensionSummary(), r.Deleted.File)
	if n := int64(len(r.DamagedValues)); n > 0 {
		fmt.Fprintf(w, "  values known to be lost: %d\n", n)
	}
	for kind, count := range r.Rows.Unknown {
		fmt.Fprintf(w, "  rows of unknown kind %s, not written: %d\n", kind, count.Count)
	}
	for _, note := range r.Notes {
		fmt.Fprintf(w, "  note: %s\n", note)
	}
	fmt.Fprintf(w, "  %.1f s, %.0f MB/s\n", r.ElapsedSeconds, r.MegabytesPerSecond)
}

func (r *Report) summarizeJournals(w io.Writer) {
	j := r.Journals
	if j.Ignored {
		fmt.Fprintln(w, "  journals: ignored")
		return
	}
	fmt.Fprintf(w, "  journals: %d files, %d transactions applied", j.Files, j.Applied)
	if j.Outdated > 0 {
		fmt.Fprintf(w, "; %d pages only in an older version", j.Outdated)
	}
	fmt.Fprintln(w)
	if len(j.Problems) > 0 {
		fmt.Fprintf(w, "    %s\n", strings.Join(j.Problems, "\n    "))
	}
}
