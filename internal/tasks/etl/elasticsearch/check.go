package elasticsearch

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
)

// indexMetadata is the server's description of a concrete index.
type indexMetadata struct {
	DataStream string `json:"data_stream"`
	Aliases    map[string]struct {
		IsWriteIndex *bool  `json:"is_write_index"`
		IndexRouting string `json:"index_routing"`
	}
	Mappings struct {
		Routing struct{ Required bool } `json:"_routing"`
	}
	Settings map[string]any
}

// checkWritable returns the reason why an existing index or alias would reject every entry. It
// returns nil if the metadata cannot be read, which the task itself does not need.
func (d *destination) checkWritable(ctx context.Context, idx index) error {
	var indexes map[string]indexMetadata
	err := d.client.do(ctx, http.MethodGet, idx.path("?flat_settings=true"), nil, &indexes)
	if err != nil || len(indexes) == 0 {
		return nil
	}
	for name, metadata := range indexes {
		if metadata.Settings["index.verified_before_close"] == "true" && (len(indexes) == 1 || !idx.insertOnly) {
			return fmt.Errorf("%.255s is closed: open it", name)
		}
	}
	for _, metadata := range indexes {
		switch isWriteIndex := metadata.Aliases[idx.name].IsWriteIndex; {
		case metadata.DataStream != "":
			return errors.New("it is a data stream, whose entries cannot be replaced: use an index or an alias")
		case isWriteIndex == nil && len(indexes) == 1, isWriteIndex != nil && *isWriteIndex:
			return d.checkWriteIndex(ctx, idx, metadata)
		}
	}
	return errors.New("it is an alias without a write index: set is_write_index for one of its indexes")
}

// checkWriteIndex checks the concrete index that receives the entries of idx.
func (d *destination) checkWriteIndex(ctx context.Context, idx index, metadata indexMetadata) error {
	if metadata.Mappings.Routing.Required && metadata.Aliases[idx.name].IndexRouting == "" && len(metadata.pipelines()) == 0 {
		return errors.New("its mapping requires routing: use an alias that sets it")
	}
	for _, setting := range []string{
		"index.blocks.write", "index.blocks.read_only", "index.blocks.read_only_allow_delete", "index.append_only.enabled",
	} {
		if metadata.Settings[setting] == "true" {
			return fmt.Errorf("its setting %s prevents the task's writes", setting)
		}
	}
	for _, name := range metadata.pipelines() {
		err := d.client.do(ctx, http.MethodGet, "/_ingest/pipeline/"+url.PathEscape(name), nil, nil)
		if httpStatus(err) == http.StatusNotFound {
			return fmt.Errorf("its ingest pipeline %.100q does not exist", name)
		}
	}
	return nil
}

// pipelines returns the names of the ingest pipelines that process each entry.
func (m indexMetadata) pipelines() (names []string) {
	for _, setting := range []string{"index.default_pipeline", "index.final_pipeline"} {
		if name, _ := m.Settings[setting].(string); name != "" && name != "_none" {
			names = append(names, name)
		}
	}
	return names
}
