package playground

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/documents/dump"
	"github.com/rookerydb/rookery/internal/tasks/transfer"
)

// BodyBytesMax returns the size of the largest request body.
func (p *Playground) BodyBytesMax() int64 { return p.limits.BodyBytesMax }

// LimitBody returns a reader of body that fails if body is larger than the playground allows.
func (p *Playground) LimitBody(body io.Reader) io.Reader {
	return limitedBody{http.MaxBytesReader(nil, io.NopCloser(body), p.limits.BodyBytesMax)}
}

// limitedBody translates the error of an http.MaxBytesReader.
type limitedBody struct{ io.Reader }

func (b limitedBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		err = fault.Errorf(fault.TooLarge, "the playground allows request bodies of %d KiB", tooLarge.Limit>>10)
	}
	return n, err
}

// CheckRecord returns an error if the record of a new database configures anything, such as a
// setting, a connection string or a lock. It accepts the empty and default values that clients send.
// It returns the record to use instead of text, in which a repeated property could hide a value.
func CheckRecord(text []byte) ([]byte, error) {
	if len(text) == 0 {
		return nil, nil
	}
	var record map[string]any
	if err := json.Unmarshal(text, &record); err != nil {
		return nil, fault.Errorf(fault.Invalid, "the database record is not a JSON object")
	}
	for _, name := range slices.Sorted(maps.Keys(record)) {
		if !strings.EqualFold(name, "DatabaseName") && !isDefault(name, record[name]) {
			return nil, Deny(fmt.Sprintf("the property %.64q of a database record", name))
		}
	}
	return json.Marshal(record)
}

// isDefault reports whether the named property of a record, or of its topology, configures nothing.
func isDefault(name string, value any) bool {
	switch value := value.(type) {
	case bool:
		return !value
	case float64:
		return value == 0 || name == "ReplicationFactor"
	case string:
		return value == "" || name == "LockMode" && value == "Unlock" || name == "DatabaseState" && value == "Normal"
	case []any:
		return len(value) == 0
	case map[string]any:
		for key, nested := range value {
			if name != "Topology" || !isDefault(key, nested) {
				return false
			}
		}
	}
	return true
}

// importedRecordParts lists the parts of a database record that visitors can also set by a route.
var importedRecordParts = []string{"Revisions", "Expiration", "Refresh", "TimeSeries", "Analyzers", "Sorters"}

// RestrictImport changes o so that an import skips tasks, subscriptions and settings. It returns a
// reader to use instead of file, or an error if the file is too large after decompression.
func (p *Playground) RestrictImport(file io.Reader, o *transfer.ImportOptions) (io.Reader, error) {
	o.Subscriptions = nil
	o.OperateOnTypes &^= dump.KindsOf(dump.ReplicationHubCertificates)
	o.OperateOnDatabaseRecordType = slices.DeleteFunc(o.OperateOnDatabaseRecordType, func(part string) bool {
		return !slices.Contains(importedRecordParts, part)
	})
	data, err := io.ReadAll(p.LimitBody(file))
	if err != nil {
		return nil, err
	}
	if limit := importExpansionMax * p.limits.BodyBytesMax; expandsBeyond(data, limit) {
		return nil, fault.Errorf(fault.TooLarge, "the playground allows files of %d KiB after decompression", limit>>10)
	}
	return bytes.NewReader(data), nil
}

// expandsBeyond reports whether a file has more than limit bytes after removing a layer of gzip or
// zstd, and unpacking a workbook. It leaves it to the import to report a damaged file.
func expandsBeyond(file []byte, limit int64) bool {
	var text []byte
	if z, err := gzip.NewReader(bytes.NewReader(file)); err == nil {
		text, _ = io.ReadAll(io.LimitReader(z, limit+1))
	} else if z, err := zstd.NewReader(bytes.NewReader(file), zstd.WithDecoderConcurrency(1),
		zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(zstdWindowMax)); err == nil {
		defer z.Close()
		text, err = io.ReadAll(io.LimitReader(z, limit+1))
		if errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded) {
			return true
		}
	}
	return int64(len(text)) > limit || unzipsBeyond(file, limit) || unzipsBeyond(text, limit)
}

// unzipsBeyond reports whether file is a ZIP archive whose entries declare more than limit bytes.
// Package zip refuses to read more than an entry declares.
func unzipsBeyond(file []byte, limit int64) bool {
	archive, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return false
	}
	remaining := uint64(limit)
	for _, entry := range archive.File {
		if entry.UncompressedSize64 > remaining {
			return true
		}
		remaining -= entry.UncompressedSize64
	}
	return false
}
