package taskapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/server/access"
	"github.com/rookerydb/rookery/internal/server/api/render"
	"github.com/rookerydb/rookery/internal/server/api/web"
	"github.com/rookerydb/rookery/internal/server/operation"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// Export and import are operations whose file is the answer, or the body, of a request: clients reserve an id, send the request with it, and ask for the state until it is
// Completed.

// postExport exports by the options in the body.
func (h *handler) postExport(r *web.Request) error {
	options, err := r.ReadBody()
	if err != nil {
		return err
	}
	return h.export(r, options)
}

// getExport exports by the options in the URL: a browser writes the answer to a file as it comes.
func (h *handler) getExport(r *web.Request) error {
	return h.export(r, []byte(r.Params.Get("options")))
}

// readableRecordParts are the parts of a database's record that routes show to every reader. Only administrators export any other, such as connection strings.
var readableRecordParts = []string{"DocumentsCompression", "TimeSeries", "Expiration", "Refresh", "Client", "Revisions", "Analyzers", "Sorters"}

// export answers with the database as a file.
func (h *handler) export(r *web.Request, options []byte) (err error) {
	if r.Writer == nil {
		return &web.UnsupportedError{What: "an export inside multi_get"}
	}
	o := transfer.ExportOptions{Now: h.now(), Subscriptions: transferredSubscriptions{h.subscriptions, r}}
	if o.Options, err = transferOptions(r, options); err != nil {
		return err
	}
	if !r.Caller.May(access.AdminDatabase, r.DBName) {
		o.OperateOnDatabaseRecordType = slices.DeleteFunc(o.OperateOnDatabaseRecordType, func(part string) bool { return !slices.Contains(readableRecordParts, part) })
	}
	if o.Form, o.Delimiter, err = fileForm(r); err != nil {
		return err
	}
	if o.Form == dump.AnyForm {
		o.Form = dump.Dump
	}
	if o.Spreadsheet, err = render.ReadCSVOptions(r, o.Form == dump.CSV); err != nil {
		return err
	}
	if names := r.Params.Get("columns"); names != "" {
		o.Columns = strings.Split(names, ",")
	}
	if o.CompressionAlgorithm, err = readCompression(r, o.CompressionAlgorithm); err != nil {
		return err
	}
	out := &exportWriter{request: r, form: o.Form}
	_, err = h.transfer(r, "DatabaseExport", func(ctx context.Context, report func(transfer.Report)) (transfer.Report, error) {
		defer interrupt(ctx, r.Conn.SetDeadline, 0)()
		result, err := transfer.Export(ctx, r.DB, h.executor.InCluster(r.DB), out, o, report)
		if err == nil {
			err = http.NewResponseController(r.Writer).Flush() // Completed means that the client has it
		}
		return result, err
	})
	return err
}

// exportWriter sends the head of the answer before its first byte: until then an error can still be the answer.
type exportWriter struct {
	request *web.Request
	form    dump.Form
}

func (e *exportWriter) Write(p []byte) (int, error) {
	if r := e.request; !r.HeadersSent {
		ending := "ravendbdump"
		switch r.ContentType = "application/octet-stream"; e.form {
		case dump.CSV:
			r.ContentType, ending = "text/csv; charset=utf-8", "csv"
		case dump.Lines:
			r.ContentType, ending = "application/x-ndjson", "jsonl"
		default:
		}
		r.SetHeader("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": r.DB.Name() + "." + ending}))
		r.WriteHeader(-1)
		r.HeadersSent = true
	}
	return e.request.Writer.Write(p)
}

// postImport writes a file into the database: the body, or a part of a form, before which the part "importOptions" may come.
func (h *handler) postImport(r *web.Request) error {
	if r.Writer == nil {
		return &web.UnsupportedError{What: "an import inside multi_get"}
	}
	file, options, err := importForm(r)
	if err != nil {
		return err
	}
	o, err := h.importOptions(r, options)
	if err != nil {
		return err
	}
	work := func(ctx context.Context, report func(transfer.Report)) (transfer.Report, error) {
		defer interrupt(ctx, http.NewResponseController(r.Writer).SetReadDeadline, silenceMax)()
		return transfer.Import(ctx, r.DB, h.executor.InCluster(r.DB), file, o, report)
	}
	if !o.DryRun {
		work = web.AsLoad(r.DB, work)
	}
	var result any
	if o.DryRun && !r.Params.Has("operationId") { // previews are many, and would crowd out the operations that changed something
		result, err = work(r.HTTP.Context(), func(transfer.Report) {})
	} else {
		result, err = h.transfer(r, "DatabaseImport", work)
	}
	if err != nil || o.Limit > 0 {
		drainImport(r)
	}
	if err != nil {
		return err
	}
	return r.JSON(result)
}

// drainImport reads what is left of the body for a while. Many clients look for an answer only when they have sent all, and take a connection that is closed before for a server that is down.
func drainImport(r *web.Request) {
	deadline := time.Now().Add(drainTimeMax)
	if http.NewResponseController(r.Writer).SetReadDeadline(deadline) == nil {
		_, _ = io.Copy(io.Discard, r.Body) // whatever comes of it, there is an answer already
	}
}

// importForm returns the file that is sent, and the text of the options.
func importForm(r *web.Request) (file io.Reader, options []byte, err error) {
	body, err := r.BodyStream()
	if err != nil {
		return nil, nil, err
	}
	mediaType, params, err := mime.ParseMediaType(web.FirstValue(r.Header["Content-Type"]))
	if err != nil || mediaType != "multipart/form-data" {
		return body, nil, nil
	}
	if params["boundary"] == "" {
		return nil, nil, &web.FormError{Reason: "its Content-Type has no boundary"}
	}
	form := multipart.NewReader(body, params["boundary"])
	for {
		part, err := form.NextRawPart()
		if err != nil {
			return nil, nil, web.WrapFormError("it has no part with a file", err)
		}
		if part.FormName() != "importOptions" { // clients call the file by different names
			return &formFile{file: web.ClientReader{Reader: part}, form: form}, options, nil
		}
		if options, err = io.ReadAll(io.LimitReader(part, dump.OptionsBytesMax+1)); err != nil {
			return nil, nil, web.WrapFormError("its part importOptions", err)
		}
	}
}

// formFile is the file in a form. What comes behind it, such as options, would come too late: then the file ends with an error.
type formFile struct {
	file io.Reader
	form *multipart.Reader
	end  error
}

// Read implements io.Reader.
func (f *formFile) Read(p []byte) (n int, err error) {
	if f.end != nil {
		return 0, f.end
	}
	if n, err = f.file.Read(p); !errors.Is(err, io.EOF) {
		return n, err
	}
	f.end = io.EOF
	if part, err := f.form.NextRawPart(); err == nil {
		f.end = &web.FormError{Reason: fmt.Sprintf("part %q comes after the file: send importOptions first, and each file in its own request", part.FormName())}
	}
	return n, f.end
}

// importOptions puts together what the form and the parameters say.
func (h *handler) importOptions(r *web.Request, text []byte) (o transfer.ImportOptions, err error) {
	o.Now, o.Subscriptions = h.now(), transferredSubscriptions{h.subscriptions, r}
	if o.Options, err = transferOptions(r, text); err != nil {
		return o, err
	}
	err = o.SetParameters(r.Params.All)
	return o, err
}

// transferOptions reads what clients send as options. Parameters take the place of their members.
func transferOptions(r *web.Request, text []byte) (o dump.Options, err error) {
	if o = dump.DefaultOptions(); len(text) > 0 {
		if o, err = dump.ParseOptions(text); err != nil {
			return o, err
		}
	}
	if o.EncryptionKey != "" {
		return o, &web.UnsupportedError{What: "encrypting exports", Hint: "encrypt the file with a tool such as age"}
	}
	if o.MaxReadOpsPerSecond > 0 {
		return o, &web.UnsupportedError{What: "MaxReadOpsPerSecond"}
	}
	if kinds := r.Params.Get("operateOnTypes"); kinds != "" {
		if o.OperateOnTypes, err = dump.ParseKinds(kinds); err != nil {
			return o, err
		}
	}
	if names := r.Params.All("collections"); len(names) > 0 {
		o.Collections = names
	}
	return o, nil
}

// fileForm reads what the file is made of.
func fileForm(r *web.Request) (form dump.Form, delimiter byte, err error) {
	forms := map[string]dump.Form{"": dump.AnyForm, "dump": dump.Dump, "lines": dump.Lines, "jsonl": dump.Lines, "csv": dump.CSV}
	name := r.Params.Get("format")
	form, ok := forms[strings.ToLower(name)]
	if !ok {
		return form, 0, &web.InvalidError{What: "parameter format", Value: name, Want: "dump, lines or csv"}
	}
	if text := r.Params.Get("delimiter"); text != "" {
		if text == `\t` || strings.EqualFold(text, "tab") {
			text = "\t"
		}
		if len(text) != 1 {
			return form, 0, &web.InvalidError{What: "parameter delimiter", Value: text, Want: `one character, or "tab"`}
		}
		delimiter = text[0]
	}
	return form, delimiter, nil
}

// readCompression reads how an export is compressed; otherwise as its options say.
func readCompression(r *web.Request, otherwise dump.Compression) (dump.Compression, error) {
	switch name := r.Params.Get("compression"); strings.ToLower(name) {
	case "":
		return otherwise, nil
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

// transfer runs work as the operation whose id the client has reserved, or as one that nobody asked for. It ends early when the client goes.
func (h *handler) transfer(r *web.Request, kind string, work func(context.Context, func(transfer.Report)) (transfer.Report, error)) (result any, err error) {
	operations, spec := h.server.Operations(), r.OperationSpec(kind, r.DB.Name())
	id, err := r.Int64Param("operationId")
	if err != nil {
		return nil, err
	}
	if !r.Params.Has("operationId") {
		id = int64(operations.Reserve(spec.Database))
	}
	return operations.Run(r.HTTP.Context(), operation.ID(id), spec, func(ctx context.Context, report func(any)) (any, error) {
		done, err := work(ctx, func(p transfer.Report) { report(p) })
		if err != nil {
			report(done) // its mark is where to go on
		}
		return done, err
	})
}

// interrupt ends reading or writing of the connection when ctx has ended for a while, until the function that it returns is called.
func interrupt(ctx context.Context, setDeadline func(time.Time) error, while time.Duration) (stop func()) {
	ended := context.AfterFunc(ctx, func() { _ = setDeadline(time.Now().Add(while)) }) // a connection without deadlines ends by itself
	return func() { ended() }
}
