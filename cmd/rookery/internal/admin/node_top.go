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
	cmd := cli.ServerCommand("top URL", "Show which indexes, tasks, operations and queries use the CPU", cobra.ExactArgs(1),
		func(cmd *cobra.Command, server cli.Remote, _ []string) error {
			if limit := diagnosis.ProfileMax.Seconds(); !(seconds > 0 && seconds <= limit) {
				return cli.Usagef("--seconds must be above 0 and at most %g", limit)
			}
			var response json.RawMessage
			if err := server.Get(cmd.Context(), "/admin/debug/cpu", cli.Params("seconds", fmt.Sprint(seconds)), &response); err != nil {
				return err
			}
			var report diagnosis.CPUReport
			if err := json.Unmarshal(response, &report); err != nil {
				return err
			}
			type row struct{ CPU, Kind, Database, Name, Function string }
			var rows []any
			for _, c := range cli.NoteIfEmpty(cmd, report.Results, "The node is idle.") {
				rows = append(rows, row{fmt.Sprintf("%.0f%%", 100*c.CPUSeconds/report.Seconds), c.Kind, c.Database, c.Name, c.Function})
			}
			return cli.ShowResponse(cmd, response, rows)
		})
	cmd.Flags().Float64Var(&seconds, "seconds", diagnosis.ProfileDefault.Seconds(), "how long to measure")
	cmd.Example = "  rookery node top http://127.0.0.1:8080 --seconds 0.5"
	cli.WithLongHelp(cmd, "100% is one core. A query appears as its shape, and an operation with its ID.")
	return cli.Requires(access.Operate, "GET /admin/debug/cpu", cli.WithOutput(cmd))
}
