package taskapi

import (
	"context"
	"errors"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/cluster/state"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// Exports and imports are operations that stream a file in the response or request body. A client
// reserves an operation ID, sends the request with that ID, and polls the operation's state until
// it is Completed.

// postExport exports the database with the options in the body.
func (h *handler) postExport(r *web.Request) error {
	options, err := r.ReadBody()
	if err != nil {
		return err
	}
	return h.export(r, options)
}

// getExport exports the database with the options in the URL, so that a browser can stream the
// response to a file.
func (h *handler) getExport(r *web.Request) error {
	return h.export(r, []byte(r.Params.Get("options")))
}

// readableRecordParts are the parts of a database record that other routes show to every reader.
// Only administrators can export the remaining parts, such as connection strings.
var readableRecordParts = []string{
	"DocumentsCompression", "TimeSeries", "Expiration", "Refresh", "Client", "Revisions", "Analyzers", "Sorters",
	state.SchemaValidationProperty, state.DataArchivalProperty,
	"Settings", // A dump has only the consistency settings, the language and the unique constraints.
}

// export streams the database as a file in the response.
func (h *handler) export(r *web.Request, options []byte) (err error) {
	if r.Writer == nil {
		return &web.UnsupportedError{What: "an export inside multi_get"}
	}
	opts := transfer.ExportOptions{Now: h.now(), Subscriptions: subscriptionTransfer{h.subscriptions, r}}
	if opts.Options, err = transferOptions(r, options); err != nil {
		return err
	}
	if !r.Caller.May(access.AdminDatabase, r.DBName) {
		opts.OperateOnDatabaseRecordType = slices.DeleteFunc(opts.OperateOnDatabaseRecordType,
			func(part string) bool { return !slices.Contains(readableRecordParts, part) })
	}
	if opts.Form, opts.Delimiter, err = readFileFormat(r); err != nil {
		return err
	}
	if opts.Form == dump.AnyFormat {
		opts.Form = dump.Dump
	}
	if opts.Spreadsheet, err = render.ReadSpreadsheetOptions(r, opts.Form == dump.CSV); err != nil {
		return err
	}
	if names := r.Params.Get("columns"); names != "" {
		opts.Columns = strings.Split(names, ",")
	}
	if opts.CompressionAlgorithm, err = readCompression(r, opts.CompressionAlgorithm); err != nil {
		return err
	}
	out := &exportWriter{request: r, format: opts.Form}
	_, err = h.runTransfer(r, "DatabaseExport", func(ctx context.Context, report func(transfer.Report)) (transfer.Report, error) {
		defer interruptOnCancel(ctx, r.TimeoutWriter.SetDeadline, 0)()
		result, err := transfer.Export(ctx, r.DB, h.executor.ClusterAccess(r.DB), out, opts, report)
		if err == nil {
			// The operation must not complete before the whole file has been sent.
			err = http.NewResponseController(r.Writer).Flush()
		}
		return result, err
	})
	return err
}

// exportWriter delays the response headers until the first write. Until then, an error response can
// still be sent instead.
type exportWriter struct {
	request *web.Request
	format  dump.Format
}

func (w *exportWriter) Write(p []byte) (int, error) {
	if r := w.request; !r.HeadersSent {
		extension := "ravendbdump"
		switch r.ContentType = "application/octet-stream"; w.format {
		case dump.CSV:
			r.ContentType, extension = "text/csv; charset=utf-8", "csv"
		case dump.Lines:
			r.ContentType, extension = "application/x-ndjson", "jsonl"
		default:
		}
		r.SetHeader("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": r.DB.Name() + "." + extension}))
		r.SendHeaders(-1)
		r.HeadersSent = true
	}
	return w.request.Writer.Write(p)
}

// postImport imports a file into the database. The file is either the body, or a part of a
// multipart form, optionally preceded by the part "importOptions". If the import stops before the
// end of the file, because of an error or the parameter "limit", postImport drains the body before
// it responds.
func (h *handler) postImport(r *web.Request) error {
	if r.Writer == nil {
		return &web.UnsupportedError{What: "an import inside multi_get"}
	}
	file, options, err := openImportFile(r)
	if err != nil {
		return err
	}
	opts, err := h.importOptions(r, options)
	if err != nil {
		return err
	}
	if p := h.env.Playground; p != nil {
		if file, err = p.RestrictImport(file, &opts); err != nil {
			return err
		}
	}
	work := func(ctx context.Context, report func(transfer.Report)) (transfer.Report, error) {
		defer interruptOnCancel(ctx, http.NewResponseController(r.Writer).SetReadDeadline, canceledImportGrace)()
		return transfer.Import(ctx, r.DB, h.executor.ClusterAccess(r.DB), file, opts, report)
	}
	if !opts.DryRun {
		work = web.WithLoadThrottling(r.DB, work)
	}
	var result any
	// A dry run does not run as an operation unless the client reserved an ID: dry runs are
	// frequent, and would push the operations that changed data out of the server's list of recent
	// operations.
	if opts.DryRun && !r.Params.Has("operationId") {
		result, err = work(r.HTTP.Context(), func(transfer.Report) {})
	} else {
		result, err = h.runTransfer(r, "DatabaseImport", work)
	}
	if err != nil || opts.Limit > 0 {
		drainImport(r)
	}
	if err != nil {
		return err
	}
	return r.JSON(result)
}

// drainImport discards the rest of the body, for at most drainTimeMax. Many clients read the
// response only after they have sent everything, and assume that the server is down if the
// connection closes earlier.
func drainImport(r *web.Request) {
	deadline := time.Now().Add(drainTimeMax)
	if http.NewResponseController(r.Writer).SetReadDeadline(deadline) == nil {
		_, _ = io.Copy(io.Discard, r.Body) // Errors are ignored, because the response is already determined.
	}
}

// openImportFile returns a reader of the file in the request, and the JSON text of the import
// options, if any.
func openImportFile(r *web.Request) (file io.Reader, options []byte, err error) {
	parts, err := r.Multipart()
	if err != nil {
		return nil, nil, err
	}
	if parts == nil {
		file, err = r.BodyStream()
		return file, nil, err
	}
	for {
		part, err := parts.Next()
		if err != nil {
			return nil, nil, web.WrapFormError("it has no part with a file", err)
		}
		if part.Name != "importOptions" { // clients use different names for the file part
			return &formFile{file: web.ClientReader{Reader: part}, parts: parts}, options, nil
		}
		if options, err = io.ReadAll(io.LimitReader(part, dump.OptionsBytesMax+1)); err != nil {
			return nil, nil, web.WrapFormError("its part importOptions", err)
		}
	}
}

// formFile reads the file part of a multipart form. If another part follows, Read returns an error
// instead of io.EOF, because options that arrive after the file are too late to apply.
type formFile struct {
	file  io.Reader
	parts *web.MultipartReader
	err   error
}

func (f *formFile) Read(p []byte) (n int, err error) {
	if f.err != nil {
		return 0, f.err
	}
	if n, err = f.file.Read(p); !errors.Is(err, io.EOF) {
		return n, err
	}
	f.err = io.EOF
	if part, _ := f.parts.Next(); part.Reader != nil {
		f.err = web.InvalidForm(
			"part %q comes after the file: send importOptions first, and each file in its own request",
			part.Name)
	}
	return n, f.err
}

// importOptions combines the options from the form with the URL parameters.
func (h *handler) importOptions(r *web.Request, text []byte) (opts transfer.ImportOptions, err error) {
	opts.Now, opts.Subscriptions = h.now(), subscriptionTransfer{h.subscriptions, r}
	if opts.Options, err = transferOptions(r, text); err != nil {
		return opts, err
	}
	opts.Workbooks = h.workbooks
	opts.Admin = importAdmin{server: h.server, database: r.DBName}
	opts.ByOperator = r.Caller.May(access.Operate, "")
	err = opts.SetParameters(r.Params.All)
	return opts, err
}

// transferOptions parses the options of an export or import. URL parameters override the
// corresponding properties.
func transferOptions(r *web.Request, text []byte) (opts dump.Options, err error) {
	if opts = dump.DefaultOptions(); len(text) > 0 {
		if opts, err = dump.ParseOptions(text); err != nil {
			return opts, err
		}
	}
	if opts.EncryptionKey != "" {
		return opts, &web.UnsupportedError{What: "encrypting exports", Hint: "encrypt the file with a tool such as age"}
	}
	if opts.MaxReadOpsPerSecond > 0 {
		return opts, &web.UnsupportedError{What: "MaxReadOpsPerSecond"}
	}
	if kinds := r.Params.Get("operateOnTypes"); kinds != "" {
		if opts.OperateOnTypes, err = dump.ParseKinds(kinds); err != nil {
			return opts, err
		}
	}
	if names := r.Params.All("collections"); len(names) > 0 {
		opts.Collections = names
	}
	return opts, nil
}

// readFileFormat reads the parameters "format" and "delimiter".
func readFileFormat(r *web.Request) (format dump.Format, delimiter byte, err error) {
	formats := map[string]dump.Format{"": dump.AnyFormat, "dump": dump.Dump, "lines": dump.Lines, "jsonl": dump.Lines, "csv": dump.CSV}
	name := r.Params.Get("format")
	format, ok := formats[unicode15.ToLower(name)]
	if !ok {
		return format, 0, &web.InvalidError{What: "parameter format", Value: name, Want: "dump, lines or csv"}
	}
	if text := r.Params.Get("delimiter"); text != "" {
		if text == `\t` || strings.EqualFold(text, "tab") {
			text = "\t"
		}
		if len(text) != 1 {
			return format, 0, &web.InvalidError{What: "parameter delimiter", Value: text, Want: `one character, or "tab"`}
		}
		delimiter = text[0]
	}
	return format, delimiter, nil
}

// readCompression reads the parameter "compression". It returns fallback if the parameter is
// absent.
func readCompression(r *web.Request, fallback dump.Compression) (dump.Compression, error) {
	switch name := r.Params.Get("compression"); unicode15.ToLower(name) {
	case "":
		return fallback, nil
	case "none":
		return dump.Plain, nil
	case "gzip":
		return dump.Gzip, nil
	case "zstd":
		return dump.Zstd, nil
	default:
		return 0, &web.InvalidError{What: "parameter compression", Value: name, Want: "none, gzip or zstd"}
	}
}

// runTransfer runs work as an operation and waits for it. It uses the operation ID that the client
// has reserved, or reserves an ID itself. The operation is canceled if the client disconnects.
func (h *handler) runTransfer(
	r *web.Request, kind string, work func(context.Context, func(transfer.Report)) (transfer.Report, error),
) (result any, err error) {
	operations, spec := h.server.Operations(), r.OperationSpec(kind, r.DB.Name())
	id, err := r.Int64Param("operationId")
	if err != nil {
		return nil, err
	}
	if !r.Params.Has("operationId") {
		id = int64(operations.Reserve(spec.Database))
	}
	return operations.Run(r.HTTP.Context(), operation.ID(id), spec, func(ctx context.Context, report func(any)) (any, error) {
		final, err := work(ctx, func(p transfer.Report) { report(p) })
		if err != nil {
			report(final) // the report contains the marker from which to resume
		}
		return final, err
	})
}

// interruptOnCancel arranges for blocked reads or writes of the connection to fail once ctx has
// been done for the grace period, by calling setDeadline. Calling stop undoes the arrangement.
func interruptOnCancel(ctx context.Context, setDeadline func(time.Time) error, grace time.Duration) (stop func()) {
	// setDeadline fails only for connections that do not support deadlines. Their reads and writes
	// cannot be interrupted, and are left to end on their own.
	done := make(chan struct{})
	unregister := context.AfterFunc(ctx, func() {
		_ = setDeadline(time.Now().Add(grace))
		close(done)
	})
	return func() {
		if !unregister() {
			<-done // A late call would replace the deadline that the caller sets next.
		}
	}
}
