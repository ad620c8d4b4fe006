package data

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/query/schema"
)

// byQueryPreview is the response to the dry run of a patch or delete by query.
type byQueryPreview struct {
	TotalResults int64
	IsStale      bool
	Hints        []queryHint
	RefusedKinds []string     // the kinds of Hints for which the server would refuse the operation
	Patched      *patchResult // nil for a delete, and if nothing matches
}

func (p *byQueryPreview) refusal() string {
	return "the setting Query.FailOnHints refuses a query with the hint " + strings.Join(p.RefusedKinds, " or ")
}

// confirm asks the user to confirm the operation, whose verb is such as "patch".
func (p *byQueryPreview) confirm(cmd *cobra.Command, verb string) error {
	if len(p.RefusedKinds) > 0 {
		return cli.Usagef("nothing was changed: %s", p.refusal())
	}
	return cli.Confirm(cmd, "%s the documents that match the query (now %d)", verb, p.TotalResults)
}

func (p *byQueryPreview) warnIfRefused(cmd *cobra.Command) {
	if len(p.RefusedKinds) > 0 {
		cli.Notef(cmd, "warning: %s", p.refusal())
	}
}

// byQueryTrial is the dry run of a patch or delete by query.
type byQueryTrial struct {
	db         cli.Remote
	query      cli.Object
	allowStale bool
	send       func(ctx context.Context, db cli.Remote, query cli.Object) (byQueryPreview, error)
}

// show counts the matches, and prints the hints, and a warning if the count is stale.
func (t byQueryTrial) show(ctx context.Context, cmd *cobra.Command) (byQueryPreview, error) {
	query := maps.Clone(t.query)
	query["WaitForNonStaleResults"] = !t.allowStale
	preview, err := t.send(ctx, t.db, query)
	if err != nil {
		return byQueryPreview{}, err
	}
	printHints(cli.TerminalSafe(cmd.ErrOrStderr()), preview.Hints)
	if preview.IsStale {
		cli.Notef(cmd, "warning: the index is stale, so the number of matches may be wrong")
	}
	return preview, nil
}

// showHints prints and returns the hints that are known without reading the matches or waiting for
// the index. It leaves errors and refusals to the operation, so that they are reported once.
func (t byQueryTrial) showHints(cmd *cobra.Command) []queryHint {
	query := maps.Clone(t.query)
	query["PageSize"] = 0
	preview, err := t.send(cmd.Context(), t.db, query)
	if err != nil {
		return nil
	}
	hints := slices.DeleteFunc(preview.Hints, func(hint queryHint) bool {
		waitsForIndex := hint.Kind == schema.IndexNotBuilt && !t.allowStale
		return waitsForIndex || slices.Contains(preview.RefusedKinds, hint.Kind)
	})
	printHints(cli.TerminalSafe(cmd.ErrOrStderr()), hints)
	return hints
}

func sendPatchTrial(ctx context.Context, db cli.Remote, query cli.Object) (preview byQueryPreview, err error) {
	err = db.SendJSON(ctx, http.MethodPatch, "/queries/test", nil, cli.Object{"Query": query}, &preview)
	return preview, err
}

// sendDeleteTrial falls back to counting the results of the query if the server is too old to have
// the dry run, or if the user may only read.
func sendDeleteTrial(ctx context.Context, db cli.Remote, query cli.Object) (preview byQueryPreview, err error) {
	err = db.SendJSON(ctx, http.MethodDelete, "/queries/test", nil, query, &preview)
	remoteErr, ok := errors.AsType[*cli.RemoteError](err)
	if !ok {
		return preview, err
	}
	isMissing := remoteErr.IsException("RouteNotFound") || remoteErr.StatusCode == http.StatusMethodNotAllowed
	if !isMissing && remoteErr.StatusCode != http.StatusForbidden {
		return preview, err
	}
	query = maps.Clone(query)
	query["PageSize"] = 0
	params := cli.Params("metadataOnly", "true", "allowHints", "true")
	err = db.SendJSON(ctx, http.MethodPost, "/queries", params, query, &preview)
	return preview, err
}
