package rookery

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
	"github.com/rookerydb/rookery/internal/tasks/remote"
)

// destination implements load.Destination.
type destination struct {
	o      load.Options
	client *remote.Client
	ids    naming

	nodes  []string // the addresses of the database, in the order of its topology
	node   string   // the one in use; empty before Begin
	vector string   // of the position document there
}

// New implements load.Driver.
func New(o load.Options) (load.Destination, error) {
	to := o.Connection.RavenSettings
	if to.Database == "" || len(to.URLs) == 0 {
		return nil, &remote.SettingsError{Why: "the connection string needs a Database, and at least one address in TopologyDiscoveryUrls"}
	}
	if postfix := o.Transform.DocumentIDPostfix; idProblem("a"+postfix) != "" {
		return nil, &remote.SettingsError{Why: fmt.Sprintf("with the DocumentIdPostfix %.100q an ID %s", postfix, idProblem("a"+postfix))}
	}
	client, err := remote.New(to, o.Node)
	if err != nil {
		return nil, err
	}
	return &destination{o: o, client: client, ids: namingOf(&o)}, nil
}

// Close implements load.Destination.
func (d *destination) Close() { d.client.Close() }

// Begin implements load.Destination.
func (d *destination) Begin(ctx context.Context, term uint64) (load.Resume, error) {
	d.node = ""
	if err := d.discover(ctx); err != nil {
		return load.Resume{}, err
	}
	if err := d.refuseLoop(ctx); err != nil {
		return load.Resume{}, err
	}
	var failures []error
	for _, node := range d.nodes {
		at, err := d.claim(ctx, node, term)
		if err == nil {
			d.node = node
			guarantee, note := d.guarantee()
			return load.Resume{Position: at.Position, Guarantee: guarantee, Note: note}, nil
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
	return load.Idempotent, "The destination has several nodes, and each checks the position by itself. After a switch to another node, a batch may be written twice."
}

// Check implements load.Destination.
func (d *destination) Check(ctx context.Context) (report load.Report) {
	err := d.discover(ctx)
	refused, isRefused := errors.AsType[*remote.RefusedError](err)
	switch {
	case isRefused && isOfType(refused, "DatabaseDoesNotExistException"):
		return load.Report{Reachable: true, Missing: []string{fmt.Sprintf("There is no database %q at the destination: create it there.", d.o.Connection.Database)}}
	case err != nil:
		return load.Report{Error: err.Error()}
	}
	for _, node := range d.nodes {
		err = d.ask(ctx, http.MethodPost, d.url(node, "/bulk_docs"), []byte(`{"Commands":[]}`), nil)
		refused, isRefused := errors.AsType[*remote.RefusedError](err)
		if isRefused && refused.Status == http.StatusForbidden {
			report.Missing = append(report.Missing, fmt.Sprintf("The key or certificate may not write to %q: give it ReadWrite access at the destination.", d.o.Connection.Database))
		} else if err != nil {
			continue
		}
		if err := d.refuseLoop(ctx); err != nil {
			report.Missing = append(report.Missing, err.Error())
		}
		report.Reachable, report.Server = true, d.product(ctx, node)
		report.Guarantee, report.Note = d.guarantee()
		return report
	}
	return load.Report{Error: err.Error()}
}

// product is empty if the node does not tell.
func (d *destination) product(ctx context.Context, node string) string {
	var build struct{ RookeryVersion, FullVersion string }
	switch err := d.ask(ctx, http.MethodGet, node+"/build/version", nil, &build); {
	case err == nil && build.RookeryVersion != "":
		return fmt.Sprintf("Rookery %.50s", build.RookeryVersion)
	case err == nil && build.FullVersion != "":
		return fmt.Sprintf("RavenDB %.50s", build.FullVersion)
	}
	return ""
}

// refuseLoop refuses to write to the source what the transform would read again.
func (d *destination) refuseLoop(ctx context.Context) error {
	if d.o.SourceID == "" || !d.ids.mayKeep() || !strings.HasPrefix(strings.ToLower(d.o.Source), strings.ToLower("/databases/"+d.o.Connection.Database+"/")) {
		return nil
	}
	isSource := func(node string) bool {
		s, err := d.stats(ctx, node)
		return err == nil && s.DatabaseID == d.o.SourceID
	}
	if slices.ContainsFunc(d.nodes, isSource) {
		return &remote.SettingsError{Why: fmt.Sprintf("the destination is the source database itself, and the transform %q would read what it writes: "+
			"name its collections and load to others, or choose another database", d.o.Transform.Name)}
	}
	return nil
}
