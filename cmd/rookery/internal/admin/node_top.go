package admin

import (
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/monitor/diagnosis"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newNodeTopCommand() *cobra.Command {
	var seconds float64
	cmd := cli.ServerCommand("top URL", "Show which indexes, tasks, operations and queries use CPU and memory", cobra.ExactArgs(1),
		func(cmd *cobra.Command, server cli.Remote, _ []string) error {
			if limit := diagnosis.ProfileMax.Seconds(); !(seconds > 0 && seconds <= limit) {
				return cli.Usagef("--seconds must be above 0 and at most %g", limit)
			}
			var response json.RawMessage
			if err := server.Get(cmd.Context(), "/admin/debug/cpu", cli.Params("seconds", fmt.Sprint(seconds)), &response); err != nil {
				return err
			}
			var report diagnosis.TopReport
			if err := json.Unmarshal(response, &report); err != nil {
				return err
			}
			return cli.ShowResponse(cmd, response, cli.NoteIfEmpty(cmd, topRows(report), "The node is idle."))
		})
	cmd.Flags().Float64Var(&seconds, "seconds", diagnosis.ProfileDefault.Seconds(), "how long to measure")
	cmd.Example = "  rookery node top http://127.0.0.1:8080 --seconds 0.5"
	cli.WithLongHelp(cmd, "100% is one core. A query appears as its shape, and an operation with its ID. "+
		"The last rows show who holds memory, or waits for it, at the end of the measurement.")
	return cli.Requires(access.Operate, "GET /admin/debug/cpu", cli.WithOutput(cmd))
}

func topRows(report diagnosis.TopReport) (rows []any) {
	type row struct{ CPU, Kind, Database, Name, Function, Memory string }
	for _, c := range report.Results {
		cpu := fmt.Sprintf("%.0f%%", 100*c.CPUSeconds/report.Seconds)
		rows = append(rows, row{CPU: cpu, Kind: c.Kind, Database: c.Database, Name: c.Name, Function: c.Function})
	}
	for _, h := range report.Memory.Holders {
		r := row{Kind: h.Kind, Database: h.Database, Name: h.Name, Memory: cli.FormatSize(h.Held)}
		if h.Count > 1 {
			r.Name += fmt.Sprintf(" (%d)", h.Count)
		}
		if h.Awaited > 0 {
			r.Memory += ", waiting for " + cli.FormatSize(h.Awaited)
		}
		rows = append(rows, r)
	}
	return rows
}
