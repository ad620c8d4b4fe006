package admin

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/audit"
)

func newAuditCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "audit", Short: "Show and verify the audit log of a node",
		Long: "Show and verify the audit log. Each node has its own. Give the node's URL, its data directory, or the directory of its log.",
		Example: `  rookery audit list https://localhost:8080
  rookery audit verify https://localhost:8080
  rookery audit verify ./copy-of-a/audit --cluster https://localhost:8080 --node A`,
	}
	var limit int
	var before uint64
	list := cli.WithOutput(&cobra.Command{
		Use: "list URL|DIR", Short: "List the entries, newest first", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error { return listAudit(cmd, args[0], before, limit) },
	})
	list.Flags().IntVar(&limit, "limit", 50, "maximum number of entries")
	list.Flags().Uint64Var(&before, "before", 0, "only entries below this `number`")

	var clusterURL, node string
	verify := &cobra.Command{
		Use: "verify URL|DIR", Short: "Check that no entry was changed or removed", Args: cobra.ExactArgs(1),
		Long: `Check that no entry was changed or removed. Exits with 1 if one was.

A node checks its log against the anchor that the cluster keeps for it. To check a directory against that anchor, name any
node with --cluster. Without an anchor, a truncated or completely rewritten log cannot be detected.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			report, err := verifyAudit(cmd.Context(), args[0], clusterURL, node)
			if err != nil {
				return err
			}
			return printAuditReport(cmd.OutOrStdout(), report)
		},
	}
	verify.Flags().StringVar(&clusterURL, "cluster", "", "`URL` of a node that has the anchor for DIR")
	verify.Flags().StringVar(&node, "node", "", "`tag` or ID of the node that wrote DIR")
	verify.MarkFlagsRequiredTogether("cluster", "node")
	cmd.AddCommand(
		cli.UsesFiles(cli.Requires(access.Operate, "GET /admin/audit", list)),
		cli.UsesFiles(cli.Requires(access.Operate, "GET /admin/audit/verify", verify)),
	)
	return cmd
}

// auditURL returns the URL of the audit log of the node at source, or "" if source is not a URL.
func auditURL(source string) string {
	if !strings.Contains(source, "://") {
		return ""
	}
	return strings.TrimRight(source, "/") + "/admin/audit"
}

// auditDir returns the audit subdirectory of dir if it has one, as a data directory does, and
// otherwise dir itself.
func auditDir(dir string) (string, error) {
	subdir := filepath.Join(dir, server.AuditDirName)
	if _, err := os.Stat(subdir); err == nil {
		dir = subdir
	}
	_, err := os.Stat(dir)
	return filepath.ToSlash(dir), err
}

// listAudit prints up to limit entries from a node or a directory, newest first. The column Count
// is 1, except for an entry that summarizes several refused requests.
func listAudit(cmd *cobra.Command, source string, before uint64, limit int) error {
	type row struct {
		Number                                  uint64
		Time, Caller, Via, From, Action, Target string
		Outcome                                 audit.Outcome
		Status                                  int
		Count                                   uint64
		Credential, Reason, Proxy               string
	}
	var rows []any
	for len(rows) < limit {
		page, err := fetchAuditPage(cmd.Context(), source, before, limit-len(rows))
		if err != nil {
			return err
		}
		if len(page) == 0 {
			break
		}
		for _, e := range page {
			rows = append(rows, row{
				e.Number, e.Time.Format(time.RFC3339), e.Caller, e.Via, e.From, e.Action, e.Target, e.Outcome, e.Status,
				max(e.Count, 1), e.Credential, e.Reason, e.Proxy,
			})
			before = e.Number
		}
	}
	return cli.Show(cmd, rows)
}

// fetchAuditPage returns up to size entries from a node or a directory, newest first. If before is
// not 0, it returns only entries with lower numbers.
func fetchAuditPage(ctx context.Context, source string, before uint64, size int) ([]audit.Entry, error) {
	if address := auditURL(source); address != "" {
		var resp struct{ Results []audit.Entry }
		err := cli.GetJSON(ctx, fmt.Sprintf("%s?pageSize=%d&before=%d", address, size, before), &resp)
		return resp.Results, err
	}
	dir, err := auditDir(source)
	if err != nil {
		return nil, err
	}
	return audit.List(ctx, vfs.OS(), dir, before, size)
}

// verifyAudit verifies the audit log at source, which is the URL of a node or a directory. A node
// verifies its own log against its anchor (see fetchAnchor). A directory is checked against an
// anchor only if clusterURL names a server from which to fetch it, and node names the node that
// wrote the log. A directory without entries is an error, because it is probably the wrong
// directory.
func verifyAudit(ctx context.Context, source, clusterURL, node string) (report audit.Report, err error) {
	if address := auditURL(source); address != "" {
		if clusterURL != "" {
			return report, cli.Usagef("--cluster is for a directory: a node already checks its log against its anchor")
		}
		err = cli.GetJSON(ctx, address+"/verify", &report)
		return report, err
	}
	dir, err := auditDir(source)
	if err != nil {
		return report, err
	}
	var anchor audit.Anchor
	if clusterURL != "" {
		if anchor, err = fetchAnchor(ctx, clusterURL, node); err != nil {
			return report, err
		}
	}
	if report, err = audit.Verify(ctx, vfs.OS(), dir, anchor); err == nil && report.Entries == 0 && len(report.Problems) == 0 {
		err = fmt.Errorf("%s has no audit entries: expected a data directory, or the directory in Security.AuditLog.FolderPath", source)
	}
	return report, err
}

// fetchAnchor returns the anchor that the cluster stores for a node: the hash of one of its audit
// entries, which reveals tampering. The node is given by tag or ID. fetchAnchor fails if several
// nodes have had the tag.
func fetchAnchor(ctx context.Context, clusterURL, node string) (anchor audit.Anchor, err error) {
	var resp struct {
		Results []struct {
			audit.Anchor
			NodeTag, NodeID string
		}
	}
	if err := cli.GetJSON(ctx, strings.TrimRight(clusterURL, "/")+"/admin/audit/anchors", &resp); err != nil {
		return anchor, err
	}
	var ids []string
	for _, a := range resp.Results {
		if a.NodeID == node || strings.EqualFold(a.NodeTag, node) {
			anchor, ids = a.Anchor, append(ids, a.NodeID)
		}
	}
	switch len(ids) {
	case 0:
		err = fmt.Errorf("the cluster has no anchor for node %q: GET /admin/audit/anchors lists all anchors", node)
	case 1:
	default:
		err = fmt.Errorf("several nodes have had the tag %s: give --node one of the IDs %s", node, strings.Join(ids, ", "))
	}
	return anchor, err
}

func printAuditReport(out io.Writer, r audit.Report) error {
	for _, problem := range r.Problems {
		fmt.Fprintln(out, problem)
	}
	switch {
	case len(r.Problems) > 0:
		return &cli.ProblemsError{Count: len(r.Problems)}
	case r.Anchored == 0:
		fmt.Fprintf(out, "chain intact, entries: %d; without an anchor, a truncated or rewritten log cannot be detected\n", r.Entries)
	default:
		fmt.Fprintf(out, "chain intact, entries: %d, anchored up to entry %d\n", r.Entries, r.Anchored)
	}
	return nil
}
