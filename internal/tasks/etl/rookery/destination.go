package rookery

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/base/fault"
	"github.com/rookerydb/rookery/internal/base/unicode15"
	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/remote"
)

// destination loads batches into a remote database over HTTP.
type destination struct {
	options load.Options
	client  *remote.Client
	ids     idScheme

	nodes          []string // URLs of the database's nodes, in topology order
	node           string   // URL of the node in use; empty before Begin
	positionVector string   // change vector of the position document on the node in use
}

// New is the load.Driver for Rookery and RavenDB databases. It rejects a DocumentIDPostfix that
// would make even a short ID invalid.
func New(o load.Options) (load.Destination, error) {
	settings := o.Connection.RavenSettings
	if settings.Database == "" || len(settings.URLs) == 0 {
		return nil, fault.Errorf(fault.Invalid,
			"the connection string needs a Database, and at least one address in TopologyDiscoveryUrls")
	}
	if postfix := o.Transform.DocumentIDPostfix; idProblem("a"+postfix) != "" {
		return nil, fault.Errorf(fault.Invalid,
			"with the DocumentIdPostfix %.100q an ID %s",
			postfix, idProblem("a"+postfix))
	}
	client, err := remote.New(settings, o.Node)
	if err != nil {
		return nil, err
	}
	return &destination{options: o, client: client, ids: newIDScheme(&o)}, nil
}

// Close closes the HTTP client.
func (d *destination) Close() { d.client.Close() }

// Begin discovers the nodes of the database, and writes term into the position document on the
// first node that responds (see claim). It returns load.ErrFenced if the document has a later term.
func (d *destination) Begin(ctx context.Context, term uint64) (load.Resume, error) {
	d.node = ""
	if err := d.discover(ctx); err != nil {
		return load.Resume{}, err
	}
	if err := d.checkNoLoop(ctx); err != nil {
		return load.Resume{}, err
	}
	var failures []error
	for _, node := range d.nodes {
		stored, err := d.claim(ctx, node, term)
		if err == nil {
			d.node = node
			guarantee, note := d.guarantee()
			return load.Resume{Position: stored.Position, Guarantee: guarantee, Note: note}, nil
		}
		if errors.Is(err, load.ErrFenced) || ctx.Err() != nil {
			return load.Resume{}, err
		}
		failures = append(failures, fmt.Errorf("%s: %w", node, err))
	}
	return load.Resume{}, errors.Join(failures...)
}

func (d *destination) guarantee() (_ load.Guarantee, note string) {
	if len(d.nodes) == 1 {
		return load.ExactlyOnce, ""
	}
	return load.Idempotent, "The destination has several nodes, and each checks the position by itself. After a " +
		"switch to another node, a batch may be written twice."
}

// Check verifies that the database exists, that the credentials may write to it, and that the
// transform would not read its own output. It tests the permission with an empty batch.
func (d *destination) Check(ctx context.Context) (report load.Report) {
	err := d.discover(ctx)
	refused, isRefused := errors.AsType[*remote.RefusedError](err)
	switch {
	case isRefused && hasErrorType(refused, "DatabaseDoesNotExistException"):
		return load.Report{
			Reachable: true, Missing: []string{
				fmt.Sprintf("There is no database %q at the destination: create it there.", d.options.Connection.Database),
			},
		}
	case err != nil:
		return load.Report{Error: err.Error()}
	}
	for _, node := range d.nodes {
		err = d.requestJSON(ctx, http.MethodPost, d.databaseURL(node, "/bulk_docs"), []byte(`{"Commands":[]}`), nil)
		refused, isRefused := errors.AsType[*remote.RefusedError](err)
		if isRefused && refused.Status == http.StatusForbidden {
			report.Missing = append(report.Missing,
				fmt.Sprintf("The key or certificate may not write to %q: give it ReadWrite access at the destination.",
					d.options.Connection.Database))
		} else if err != nil {
			continue
		}
		if err := d.checkNoLoop(ctx); err != nil {
			report.Missing = append(report.Missing, err.Error())
		}
		report.Reachable, report.Server = true, d.serverVersion(ctx, node)
		report.Guarantee, report.Note = d.guarantee()
		return report
	}
	return load.Report{Error: err.Error()}
}

// serverVersion returns the product name and version of a node, or "" if the node does not report
// them.
func (d *destination) serverVersion(ctx context.Context, node string) string {
	var build struct{ RookeryVersion, FullVersion string }
	switch err := d.requestJSON(ctx, http.MethodGet, node+"/build/version", nil, &build); {
	case err == nil && build.RookeryVersion != "":
		return fmt.Sprintf("Rookery %.50s", build.RookeryVersion)
	case err == nil && build.FullVersion != "":
		return fmt.Sprintf("RavenDB %.50s", build.FullVersion)
	}
	return ""
}

// checkNoLoop returns an error if the destination is the source database itself and the transform
// would read the documents that it writes. That is possible only if the transform writes to a
// collection that it reads (idScheme.mayKeepIDs). If the two databases also have the same name,
// checkNoLoop compares the source replica's ID with the ID of the replica on each destination node.
func (d *destination) checkNoLoop(ctx context.Context) error {
	if d.options.SourceID == "" || !d.ids.mayKeepIDs() ||
		!strings.HasPrefix(unicode15.ToLower(d.options.Source), unicode15.ToLower("/databases/"+d.options.Connection.Database+"/")) {
		return nil
	}
	isSource := func(node string) bool {
		s, err := d.fetchStats(ctx, node)
		return err == nil && s.DatabaseID == d.options.SourceID
	}
	if slices.ContainsFunc(d.nodes, isSource) {
		return fault.Errorf(fault.Invalid,
			"the destination is the source database itself, and the transform %q would read what it writes: "+
				"name its collections and load to others, or choose another database",
			d.options.Transform.Name)
	}
	return nil
}
