package parquet

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/objstore"
)

// probeFileName is the file that Check writes to test a storage location. Parquet readers skip
// names that start with an underscore.
const probeFileName = "_rookery-check"

type destination struct {
	options load.Options
	tables  map[string]tableOptions // the tables of the definition, by lower-case name
	stores  []objstore.Target       // the storage locations, each of which gets every file; opened by Begin
}

// New is the load.Driver for Parquet files.
func New(o load.Options) (load.Destination, error) {
	if format := o.Definition.Format; format != "" && !strings.EqualFold(format, "Parquet") {
		return nil, objstore.Invalidf("Format %q is not supported: use Parquet", format)
	}
	o.Files.FollowUmask = true // query engines usually run as another user
	settings := o.Connection.Settings
	// Accept SFTP settings without a host key, so that Check can report the server's key.
	if err := objstore.IgnoreMissingHostKey(settings.Validate()); err != nil {
		return nil, err
	}
	if len(settings.Enabled()) == 0 {
		return nil, objstore.Invalidf("connection string %q has no target for files: set LocalSettings, S3Settings, AzureSettings or SftpSettings",
			o.Connection.Name)
	}
	for _, config := range settings.Enabled() {
		if err := objstore.IgnoreMissingHostKey(o.Files.Check(config)); err != nil {
			return nil, err
		}
		if o.RequireTLS && isPlainHTTP(config) {
			return nil, objstore.Invalidf("%s is reached without TLS, and the database is encrypted: use https, or set AllowEtlOnNonEncryptedChannel",
				config)
		}
	}
	d := &destination{options: o, tables: map[string]tableOptions{}}
	for _, t := range o.Definition.OlapTables {
		tableOpts, err := newTableOptions(t)
		if err != nil {
			return nil, err
		}
		d.tables[unicode15.ToLower(t.TableName)] = tableOpts
	}
	return d, nil
}

func isPlainHTTP(config objstore.Destination) bool {
	var url string
	switch {
	case config.S3 != nil:
		url = config.S3.CustomServerURL
	case config.Azure != nil:
		url = config.Azure.CustomServerURL
	}
	return strings.HasPrefix(unicode15.ToLower(url), "http://")
}

func (d *destination) Begin(ctx context.Context, _ uint64) (load.Resume, error) {
	d.Close()
	for _, config := range d.options.Connection.Enabled() {
		t, err := d.options.Files.Open(ctx, config)
		if err != nil {
			return load.Resume{}, err
		}
		d.stores = append(d.stores, t)
	}
	return load.Resume{Guarantee: load.AtLeastOnce}, nil
}

// Check writes and removes a small file in each storage location. Failing to remove it is only a
// note, because the task never deletes files.
func (d *destination) Check(ctx context.Context) load.Report {
	report := load.Report{Guarantee: load.AtLeastOnce}
	noRetry := d.options.Files
	noRetry.Backoff = objstore.Backoff{Attempts: 1} // a user is waiting for the result
	var locations []string
	for _, config := range d.options.Connection.Enabled() {
		t, err := noRetry.Open(ctx, config)
		if err == nil {
			locations = append(locations, t.Location())
			if err = t.Put(ctx, probeFileName, objstore.Bytes([]byte("Rookery can write here.\n")), time.Time{}); err == nil && t.Remove(ctx, probeFileName) != nil {
				report.Note = fmt.Sprintf("The file %s stays in %s, as it could not be deleted. The task deletes nothing.",
					probeFileName, t.Location())
			}
			_ = t.Close()
		}
		if refused, ok := errors.AsType[*objstore.RefusedError](err); ok && refused.Action == "write" {
			report.Missing = append(report.Missing, refused.Error())
		} else if err != nil {
			report.Error = err.Error()
			return report
		}
	}
	report.Reachable, report.Server = true, strings.Join(locations, ", ")
	return report
}

func (d *destination) Load(ctx context.Context, r load.Rendered, _ load.Checkpoint) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var uploads sync.WaitGroup
	slots := make(chan struct{}, uploadsMax)
	for _, f := range r.(files) {
		for _, t := range d.stores {
			if slots <- struct{}{}; ctx.Err() != nil {
				<-slots
				break
			}
			uploads.Go(func() {
				defer func() { <-slots }()
				if err := t.Put(ctx, f.name, f.content, time.Time{}); err != nil {
					stop(err)
				}
			})
		}
	}
	uploads.Wait()
	return context.Cause(ctx)
}

func (d *destination) Close() {
	for _, t := range d.stores {
		_ = t.Close() // the uploaded files are already durable
	}
	d.stores = nil
}
