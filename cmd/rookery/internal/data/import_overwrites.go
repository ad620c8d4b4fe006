package data

import (
	"context"
	"fmt"
	"net/url"

	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// importedFile is a file with the parameters and the outcomes of its import.
type importedFile struct {
	importFile
	params   url.Values
	outcomes transfer.Outcomes
}

// recordImport saves a file for reportOverwrites. It ignores dumps, because an incremental dump is
// meant to replace earlier documents.
func (r *importRun) recordImport(file importFile, params url.Values, report *importReport) {
	if file.size > 0 && report.Format != dump.Dump.String() && report.TotalWritten() > 0 {
		r.imported = append(r.imported, importedFile{file, params, report.Outcomes})
	}
}

// mayHaveOverwritten reports whether a request may have replaced the documents of an earlier one.
func (r *importRun) mayHaveOverwritten() bool {
	for i, file := range r.imported {
		if (i > 0 || file.resume != "") && (file.outcomes.ReplacedCount > 0 || r.flags.dryRun) {
			return true
		}
	}
	return false
}

// reportOverwrites reports documents that replaced a document of an earlier file, or from before
// the marker. The server cannot distinguish those from updates, so the files are read again here.
func (r *importRun) reportOverwrites(ctx context.Context) error {
	if !r.mayHaveOverwritten() {
		return nil
	}
	var finder transfer.DuplicateFinder
	for _, file := range r.imported {
		o, err := parseImportOptions(file.params)
		if err != nil {
			return err
		}
		if o.Options, err = dump.ParseOptions(r.options); err != nil {
			return err
		}
		var count int64
		var omission string
		err = r.withFile(file.importFile, "check", func(content *progressReader) error {
			count, omission, err = finder.Scan(ctx, content, o)
			return err
		})
		if err != nil {
			return fmt.Errorf("check %s for repeated IDs: %w", file.name, err)
		}
		if omission != "" && count > file.outcomes.DuplicateCount {
			fmt.Fprintf(r.cmd.ErrOrStderr(), "%s: warning: left out: %s\n", file.name, omission)
			r.incomplete = r.flags.strict
		}
	}
	return nil
}
