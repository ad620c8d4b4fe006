package salvage

import (
	"errors"
	"fmt"
	"path"
	"strconv"

	"github.com/klauspost/compress/gzip"

	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/documents/dump"
)

// output is one of the dump files that salvage writes; see docs/internals/format/dump.md. A dump is
// a JSON object with an array for each kind of item, such as documents or groups of counters.
//
// Items are found in page order, but an import needs them in a different order, such as attachment
// contents before the documents that refer to them. Each kind of item is therefore written to its
// own part, and close concatenates the parts. Each part is a complete gzip stream, and such streams
// can be concatenated as they are (RFC 1952, section 2.2).
type output struct {
	fs    vfs.FS
	name  string
	parts [dump.Unknown]*outputPart // indexed by dump.Kind; nil for a kind without items
	live  bool                      // the file for live documents, as opposed to possibly deleted ones

	// The numbers of counters, time series and attachment contents that were written. They are
	// counted here because they can differ from outputPart.items: for example, one item holds
	// several counters, and a long series takes several items.
	counters, series, contents int64
}

// outputOrder is the order in which an import needs the kinds of items.
var outputOrder = [...]dump.Kind{
	dump.Attachments, dump.Documents, dump.CounterGroups, dump.TimeSeriesDeletedRanges, dump.TimeSeries,
	dump.RevisionDocuments, dump.Conflicts,
}

// add adds an item, whose JSON text appendJSON appends.
func (o *output) add(kind dump.Kind, appendJSON func(dst []byte) []byte) (err error) {
	p := o.parts[kind]
	if p == nil {
		if p, err = createPart(o.fs, o.name+"."+kind.Member()+".tmp", kind); err != nil {
			return err
		}
		o.parts[kind] = p
	}
	p.add(appendJSON)
	return nil
}

// close concatenates the parts, syncs the file and renames it to its final name. It returns the
// counts of what was written.
func (o *output) close() (OutputReport, error) {
	report := OutputReport{File: path.Base(o.name), Counters: o.counters, TimeSeries: o.series, Attachments: o.contents}
	if p := o.parts[dump.Documents]; p != nil {
		report.Documents = p.items
	}
	if p := o.parts[dump.RevisionDocuments]; p != nil {
		report.Revisions = p.items
	}
	if p := o.parts[dump.Conflicts]; p != nil {
		report.Versions = p.items
	}
	if p := o.parts[dump.TimeSeriesDeletedRanges]; p != nil {
		report.DeletedRanges = p.items
	}
	for _, p := range o.parts {
		if p != nil {
			report.Bytes += p.textBytes
		}
	}
	size, err := o.assemble()
	if report.FileBytes = size; err != nil {
		return report, fmt.Errorf("write %s: %w", o.name, err)
	}
	if err := o.fs.Rename(o.name+".new", o.name); err != nil {
		return report, err
	}
	return report, o.fs.SyncDir(path.Dir(o.name))
}

// assemble writes the file under a temporary name, and removes the parts.
func (o *output) assemble() (size int64, err error) {
	err = o.finishParts()
	defer func() { err = errors.Join(err, o.removeParts()) }()
	if err != nil {
		return 0, err
	}
	file, err := o.fs.Open(o.name+".new", vfs.Write|vfs.Create)
	if err != nil {
		return 0, err
	}
	if err = file.Truncate(0); err == nil {
		if err = o.writeParts(&appender{file: file, end: &size}); err == nil {
			err = file.Sync()
		}
	}
	return size, errors.Join(err, file.Close())
}

// writeParts writes the dump: the start of its JSON object, the parts in outputOrder, and the
// closing brace.
func (o *output) writeParts(w *appender) error {
	if err := w.appendCompressed(`{"BuildVersion":` + strconv.Itoa(dump.BuildVersion)); err != nil {
		return err
	}
	for _, kind := range outputOrder {
		if p := o.parts[kind]; p != nil {
			if err := w.appendFile(p.file, p.fileBytes); err != nil {
				return err
			}
		}
	}
	return w.appendCompressed("\n}\n")
}

// finishParts finishes all parts and waits for their compressors. It is idempotent.
func (o *output) finishParts() (err error) {
	for _, p := range o.parts {
		if p != nil && !p.finished {
			err = errors.Join(err, p.finish())
		}
	}
	return err
}

func (o *output) removeParts() (err error) {
	for kind, p := range o.parts {
		if p != nil {
			err = errors.Join(err, p.remove())
			o.parts[kind] = nil
		}
	}
	return err
}

// abandon stops the goroutines and removes the parts, after an error elsewhere.
func (o *output) abandon() {
	_ = o.finishParts() // the caller reports the original error
	_ = o.removeParts()
}

// appender writes to the end of a file.
type appender struct {
	file vfs.File
	end  *int64
}

// Write appends p to the file.
func (a *appender) Write(p []byte) (int, error) {
	n, err := a.file.WriteAt(p, *a.end)
	*a.end += int64(n)
	return n, err
}

func (a *appender) appendCompressed(text string) error {
	zip := gzip.NewWriter(a)
	_, err := zip.Write([]byte(text))
	return errors.Join(err, zip.Close())
}

// appendFile appends the first size bytes of a file.
func (a *appender) appendFile(from vfs.File, size int64) error {
	block := make([]byte, min(size, dumpBlockBytes))
	for off := int64(0); off < size; {
		b := block[:min(size-off, int64(len(block)))]
		if n, err := from.ReadAt(b, off); n < len(b) {
			return err
		}
		if _, err := a.Write(b); err != nil {
			return err
		}
		off += int64(len(b))
	}
	return nil
}
