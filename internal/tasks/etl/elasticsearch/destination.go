package elasticsearch

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/rookerydb/rookery/internal/tasks/etl/load"
)

type destination struct {
	options load.Options
	client  *client
	// indexes holds the indexes that the transform may write to, by lower-case name: the ones that
	// its script names literally, and also all of Definition.ElasticIndexes if the script computes
	// names. Without a script, each collection has an index of the same name.
	indexes map[string]index

	version int64 // external version of the last batch
}

// New is the load.Driver for Elasticsearch.
func New(o load.Options) (load.Destination, error) {
	c, err := newClient(o.Connection.ElasticSettings, o.Node)
	if err != nil {
		return nil, err
	}
	d := &destination{options: o, client: c, indexes: map[string]index{}}
	names := slices.Clone(o.Targets)
	switch {
	case o.Transform.Script == "":
		names = append(names, o.Transform.Collections...)
	case o.AnyTarget:
		for _, declared := range o.Definition.ElasticIndexes {
			names = append(names, declared.IndexName)
		}
	}
	for _, name := range names {
		idx, err := d.newIndex(name)
		if err != nil {
			return nil, err
		}
		d.indexes[idx.name] = idx
	}
	return d, nil
}

func (d *destination) Begin(ctx context.Context, _ uint64) (load.Resume, error) {
	d.version = max(d.version, d.options.Now().UnixMicro())
	_, err := d.fetchProduct(ctx)
	return load.Resume{Guarantee: load.Idempotent}, err
}

// fetchProduct returns the server's name and version.
func (d *destination) fetchProduct(ctx context.Context) (string, error) {
	var root struct {
		Version struct{ Number, Distribution string }
	}
	switch err := d.client.do(ctx, http.MethodGet, "/", nil, &root); {
	case httpStatus(err) == http.StatusForbidden:
		// this request needs the privilege to monitor the cluster, which the task does not
		// otherwise need
		return "Elasticsearch", nil
	case err != nil:
		return "", err
	case root.Version.Number == "":
		return "", notElasticsearchError(d.client.nodes[d.client.current])
	case root.Version.Distribution == "opensearch":
		return fmt.Sprintf("OpenSearch %.20s", root.Version.Number), nil
	}
	return fmt.Sprintf("Elasticsearch %.20s", root.Version.Number), nil
}

func (d *destination) Check(ctx context.Context) load.Report {
	product, err := d.fetchProduct(ctx)
	if err != nil {
		return load.Report{Error: err.Error()}
	}
	report := load.Report{Reachable: true, Server: product, Guarantee: load.Idempotent}
	for _, name := range slices.Sorted(maps.Keys(d.indexes)) {
		idx := d.indexes[name]
		_, err := d.findIDFields(ctx, idx)
		isMissing := httpStatus(err) == http.StatusNotFound
		if err == nil {
			err = d.checkWritable(ctx, idx)
		}
		if err != nil && !isMissing {
			report.Missing = append(report.Missing, fmt.Sprintf("Index %s cannot be used: %v.", name, err))
		}
		if missing := d.missingPrivileges(ctx, idx, isMissing); len(missing) > 0 {
			report.Missing = append(report.Missing,
				fmt.Sprintf("The account lacks the privileges %s on index %s: add them to its role.", strings.Join(missing, ", "), name))
		}
	}
	return report
}

// missingPrivileges returns the privileges that the account lacks on an index. It returns none if
// the server cannot report them, as without security and in OpenSearch.
func (d *destination) missingPrivileges(ctx context.Context, idx index, mustCreate bool) []string {
	needed := []string{"index", "view_index_metadata"}
	if !idx.insertOnly {
		needed = append(needed, "delete", "read", "maintenance")
	}
	if mustCreate {
		needed = append(needed, "create_index")
	}
	var response struct{ Index map[string]map[string]bool }
	if d.client.do(ctx, http.MethodPost, "/_security/user/_has_privileges",
		marshal(object{"index": []object{{"names": []string{idx.name}, "privileges": needed}}}), &response) != nil {
		return nil
	}
	return slices.DeleteFunc(needed, func(name string) bool { return response.Index[idx.name][name] })
}

func (d *destination) Close() { d.client.http.CloseIdleConnections() }

type object = map[string]any

func marshal(o object) []byte {
	text, _ := json.Marshal(o) // cannot fail for strings and numbers
	return text
}
