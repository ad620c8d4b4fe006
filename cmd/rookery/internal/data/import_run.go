package data

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/url"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// importRun holds the state of one invocation of "rookery import".
type importRun struct {
	cmd     *cobra.Command
	db      cli.Remote
	address string // the URL of the database, for suggested commands
	flags   *importFlags
	// options is the JSON from transferFlags.options, which is sent with each file.
	options []byte
	// incomplete is set once a strict import has left out part of a file or directory.
	incomplete bool
	// imported lists the files that reportOverwrites can read again.
	imported []importedFile
}

// importAll imports the named files in order, and stops at the first error. A dry run instead
// continues with the next file after an error, unless the run was interrupted or the error is a
// usage error. With --strict, omissions fail the command after the last file.
func (r *importRun) importAll(names []string) error {
	names, skipped, err := r.flags.expandDirectories(names)
	if err != nil {
		return err
	}
	files, err := r.flags.resolveFiles(names)
	if err != nil {
		return err
	}
	if r.options, err = r.flags.options(); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(r.cmd.Context(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	// Restore default signal handling, so that a second interrupt kills the process.
	defer context.AfterFunc(ctx, stop)()
	for _, path := range skipped {
		r.reportSystemPath(path)
	}
	var errs error
	for i, file := range files {
		err := r.importOne(ctx, file, files[i+1:])
		if errors.Is(err, errIncomplete) {
			r.incomplete = true
		} else if err != nil {
			if errs = errors.Join(errs, fmt.Errorf("%s: %w", file.name, err)); !r.flags.dryRun || ctx.Err() != nil || cli.IsUsageError(err) {
				break
			}
		}
	}
	if errs == nil {
		errs = replaceIfInterrupted(ctx, r.reportOverwrites(ctx))
	}
	if errs == nil && r.incomplete {
		return errIncomplete
	}
	return errs
}

// importOne imports a file. If the file can be read twice, a first pass determines the types of CSV
// columns, unless --single-pass is set. The remaining files are not imported here; they only appear
// in the command that is printed for resuming a stopped import.
func (r *importRun) importOne(ctx context.Context, file importFile, remaining []importFile) error {
	params, o, err := r.flags.params(file)
	if err != nil {
		return err
	}
	if file.size > 0 && !r.flags.singlePass {
		err = r.withFile(file, "read", func(content *progressReader) error {
			file.retypedColumns, err = transfer.RetypedColumns(ctx, content, o.Read)
			for _, c := range file.retypedColumns {
				params.Add("column", c.Header+"="+c.Suggested.String())
			}
			return err
		})
		if err != nil {
			return replaceIfInterrupted(ctx, err)
		}
	}
	return r.withFile(file, "import", func(content *progressReader) error {
		if r.flags.dryRun {
			return replaceIfInterrupted(ctx, r.dryRun(ctx, file, content, params))
		}
		return r.uploadAndReport(ctx, file, remaining, content, params)
	})
}

// withFile opens file and calls fn with a reader that shows its progress, labeled with verb.
func (r *importRun) withFile(file importFile, verb string, fn func(*progressReader) error) error {
	content := r.cmd.InOrStdin()
	if file.name != "-" {
		f, err := os.Open(file.name)
		if err != nil {
			return err
		}
		defer f.Close()
		content = f
	}
	reader := &progressReader{src: content, total: file.size, bar: cli.NewProgress(r.cmd.ErrOrStderr(), verb+" "+file.name, time.Now)}
	defer reader.end()
	return fn(reader)
}

// replaceIfInterrupted replaces a non-nil err with "interrupted" if ctx is canceled.
func replaceIfInterrupted(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return errors.New("interrupted")
	}
	return err
}

// uploadAndReport uploads a file and prints what was written, whether the import succeeds, fails or
// is interrupted.
func (r *importRun) uploadAndReport(ctx context.Context, file importFile, remaining []importFile, content *progressReader, params url.Values) error {
	id, err := r.db.ReserveOperationID(ctx)
	if err != nil {
		return replaceIfInterrupted(ctx, err)
	}
	params.Set("operationId", id)
	sendCtx, cancelSend := context.WithCancelCause(ctx)
	defer cancelSend(nil)
	watcher := watchImport(r.cmd.Context(), r.db, id, content, cancelSend)
	report, err := r.send(sendCtx, content, params)
	watcher.stop()
	w := r.cmd.ErrOrStderr()
	remoteErr, responded := errors.AsType[*cli.RemoteError](err)
	switch {
	case err == nil:
		hasMetadataFiles := report.Origin == dump.MongoDB.String() || report.Origin == dump.Elasticsearch.String()
		if len(report.Items) == 0 && file.resume == "" && !hasMetadataFiles {
			fmt.Fprintf(w, "%s: no documents found; expected a dump, JSON Lines, or CSV with a header row\n", file.name)
		}
		printImportReport(w, file, report)
		r.recordImport(file, params, report)
		return r.checkStrict(report)
	case responded && remoteErr.Import != nil && remoteErr.Import.Message == transfer.IncompleteMessage:
		printImportReport(w, file, remoteErr.Import)
		r.recordImport(file, params, remoteErr.Import)
		return errIncomplete
	case responded && remoteErr.Import != nil && remoteErr.Import.Message == transfer.DamagedMessage:
		printImportReport(w, file, remoteErr.Import)
		return errors.New(cli.OneLine(remoteErr.Message))
	case responded && remoteErr.Import != nil:
		printImportReport(w, file, remoteErr.Import)
		if remoteErr.StatusCode < http.StatusInternalServerError && remoteErr.Import.Mark == (dump.Mark{}).String() &&
			remoteErr.Import.ProblemCount == 0 {
			// The server rejected the file as a whole, before its first item. Print no resume hint,
			// because the same command would fail again.
			fmt.Fprintf(w, "%s: nothing was written\n", file.name)
		} else {
			r.printResumeHint(w, file, remaining, remoteErr.Import, true)
		}
		return errors.New(stripResumeAdvice(remoteErr.Message))
	case responded && remoteErr.StatusCode < http.StatusInternalServerError:
		return err // The server rejected the request before it wrote anything.
	}
	err = replaceIfInterrupted(ctx, simplifyConnectionError(err))
	lastReport, final := watcher.cancelAndWait(r.cmd.Context())
	if lastReport.Mark != "" {
		printImportReport(w, file, lastReport)
	}
	r.printResumeHint(w, file, remaining, lastReport, final)
	return err
}

// simplifyConnectionError removes the URL of the request, with its many parameters, from err. If
// the request failed because the local file could not be read, it returns the file's error. It
// reports any other *url.Error as a lost connection, and returns all remaining errors unchanged.
func simplifyConnectionError(err error) error {
	if cause, ok := errors.AsType[*os.PathError](err); ok {
		return cause
	}
	if cause, ok := errors.AsType[*url.Error](err); ok {
		return fmt.Errorf("the connection to the server was lost: %w", cause.Err)
	}
	return err
}

// stripResumeAdvice removes the server's advice on resuming from message. That advice is meant for
// callers of the HTTP API.
func stripResumeAdvice(message string) string {
	message, _, _ = strings.Cut(message, transfer.ResumeAdvice)
	return cli.OneLine(message)
}

func isMissingDatabase(err error) bool {
	remoteErr, ok := errors.AsType[*cli.RemoteError](err)
	return ok && remoteErr.IsException("DatabaseDoesNotExist")
}

func (r *importRun) commandLineToCreateDatabase() string {
	return shellJoin("rookery", "database", "create", r.address)
}

// dryRun shows what an import of the file would do.
func (r *importRun) dryRun(ctx context.Context, file importFile, content io.Reader, params url.Values) error {
	// An old server that does not know the parameter dryRun would really import the file. So first
	// send a dry run of an empty array, whose report shows whether the server knows the parameter.
	report, err := r.send(ctx, strings.NewReader("[]"), url.Values{"dryRun": {"true"}})
	switch {
	case isMissingDatabase(err):
		report, err = r.dryRunLocally(ctx, content, params)
	case err != nil:
		return err
	case !report.DryRun:
		return errors.New("the server is too old for --dry-run: upgrade it")
	default:
		report, err = r.send(ctx, content, params)
		if remoteErr, ok := errors.AsType[*cli.RemoteError](err); ok {
			report = remoteErr.Import
		}
	}
	if report != nil && report.Format != "" {
		printDryRun(r.cmd.OutOrStdout(), file, report)
		r.recordImport(file, params, report)
	}
	if err == nil && report.ProblemCount > int64(r.flags.errorsMax) {
		err = fmt.Errorf("the import would stop at an invalid item: correct the file, or skip them all with --errors %d",
			report.ProblemCount)
	}
	if err == nil {
		return r.checkStrict(report)
	}
	if report != nil && report.Message == transfer.IncompleteMessage {
		return errIncomplete
	}
	return simplifyConnectionError(err)
}

var errIncomplete = errors.New("parts of the input are left out, and --strict is set")

// checkStrict returns an error if the server has ignored --strict.
func (r *importRun) checkStrict(report *importReport) error {
	if r.flags.strict && !report.Strict {
		return errors.New("the server is too old for --strict, so the import may be incomplete: check its summary")
	}
	return nil
}

// dryRunLocally performs a dry run in this process, for a database that does not exist yet.
func (r *importRun) dryRunLocally(ctx context.Context, content io.Reader, params url.Values) (*importReport, error) {
	o, err := parseImportOptions(params)
	if err != nil {
		return nil, err
	}
	if o.Options, err = dump.ParseOptions(r.options); err != nil {
		return nil, err
	}
	warning := fmt.Sprintf("database %q does not exist yet: create it with %s", r.db.Name, r.commandLineToCreateDatabase())
	if o.TransformScript != "" {
		return nil, errors.New("--transform needs a database, and " + warning)
	}
	o.Now = time.Now()
	report, err := transfer.Import(ctx, nil, nil, content, o, func(transfer.Report) {})
	report.Warnings = append(report.Warnings, warning)
	endProgress(content)
	if err != nil {
		// Keep only the text of the error. An error of kind fault.Invalid counts as a usage error,
		// but here the file is at fault, not the command line.
		err = errors.New(err.Error())
	}
	return &report, err
}

// send streams content to the server as the file of a multipart form, and returns the server's
// report.
func (r *importRun) send(ctx context.Context, content io.Reader, params url.Values) (*importReport, error) {
	defer endProgress(content)
	body, w := io.Pipe()
	// Close the pipe on cancellation. Otherwise the canceled request would keep waiting for its
	// body, because a read from standard input may block indefinitely.
	defer context.AfterFunc(ctx, func() { w.CloseWithError(context.Cause(ctx)) })()
	form := multipart.NewWriter(w)
	go func() { // This goroutine ends with the request, which closes body.
		part, err := form.CreateFormField("importOptions")
		if err == nil {
			_, err = part.Write(r.options)
		}
		if err == nil {
			part, err = form.CreateFormFile("file", "file")
		}
		if err == nil {
			_, err = io.Copy(part, content)
		}
		if err == nil {
			// Do not complete the form after an interrupt. Ctrl-C also ends the program that writes
			// to our standard input, possibly in the middle of a row, and the server must not take
			// that for the end of the file.
			err = ctx.Err()
		}
		if err == nil {
			err = form.Close()
		}
		w.CloseWithError(err)
	}()
	resp, err := r.db.Send(ctx, http.MethodPost, "/smuggler/import", params, body, form.FormDataContentType())
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	report := &importReport{}
	return report, json.NewDecoder(resp.Body).Decode(report)
}
