package admin

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// rawPolicyName is the name of the raw policy, which sets how long the original entries of time
// series are kept. All other policies are rollups, which aggregate entries over intervals of time.
const rawPolicyName = "rawpolicy"

func newTimeSeriesPolicyCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "time-series", Short: "Set the retention, rollups and value names of time series",
		Example: `  rookery database time-series set http://127.0.0.1:8080/Northwind Products --keep 30d
  rookery database time-series set http://127.0.0.1:8080/Northwind Products ByDay --aggregate 1d --keep 24mo
  rookery database time-series list http://127.0.0.1:8080/Northwind
  rookery database time-series name-values http://127.0.0.1:8080/Northwind Products Prices Net Gross
  rookery database time-series delete http://127.0.0.1:8080/Northwind Products ByDay`,
	}
	cmd.AddCommand(
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/timeseries/config",
			cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE", "List the policies of all collections",
				cobra.ExactArgs(1), listPolicies))),
		newPolicySetCommand(),
		cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/timeseries/policy",
			cli.DatabaseCommand("delete URL/DATABASE COLLECTION POLICY", "Delete a rollup policy; existing rollups stay",
				cli.NonEmptyArgs(3, 3), deletePolicy)),
		cli.Requires(access.AdminDatabase, "POST /databases/{db}/timeseries/names/config",
			cli.DatabaseCommand("name-values URL/DATABASE COLLECTION SERIES NAME…", "Name the values of a time series", cli.NonEmptyArgs(4, cli.UnlimitedArgs),
				func(cmd *cobra.Command, db cli.Remote, args []string) error {
					body := map[string]any{"Collection": args[0], "TimeSeries": args[1], "ValueNames": args[2:], "Update": true}
					return cli.PrintIfOK(cmd,
						db.SendJSON(cmd.Context(), http.MethodPost, "/timeseries/names/config", nil, body, nil),
						"Value names of %q saved.", args[1])
				})),
	)
	return cmd
}

// period is a duration in a time series policy, and also a flag value. It has a unit because months
// have no fixed length. Unit is "Second" or "Month", "None" for forever, and empty if the period is
// not set.
type period struct {
	Value int64
	Unit  string
}

// forever is the retention period that never deletes entries.
var forever = period{math.MaxInt32, "None"}

func (p *period) Type() string { return "period" }

func (p *period) String() string {
	switch {
	case p.Unit == "Month":
		return fmt.Sprint(p.Value, "mo")
	case p.Unit == "":
		return ""
	case p.Unit != "Second":
		return "forever"
	}
	for i, seconds := range []int64{24 * 60 * 60, 60 * 60, 60} {
		if p.Value%seconds == 0 {
			return fmt.Sprint(p.Value/seconds, "dhm"[i:i+1])
		}
	}
	return fmt.Sprint(p.Value, "s")
}

func (p *period) Set(text string) error {
	var d cli.DurationFlag
	count, inMonths := strings.CutSuffix(text, "mo")
	switch months, err := strconv.ParseUint(count, 10, 16); {
	case text == "forever":
		*p = forever
	case inMonths && err == nil && months > 0:
		*p = period{int64(months), "Month"}
	case d.Set(text) == nil && d > 0 && time.Duration(d)%time.Second == 0:
		*p = period{int64(time.Duration(d) / time.Second), "Second"}
	default:
		return cli.Usagef("expected a period such as 90s, 12h, 30d or 6mo, or forever")
	}
	return nil
}

// timeSeriesPolicy says how long the entries of a collection's time series are kept. A rollup
// policy also aggregates the entries over intervals of AggregationTime, which is zero only in the
// raw policy.
type timeSeriesPolicy struct {
	Name            string
	AggregationTime period `json:",omitzero"`
	RetentionTime   period
}

// getPolicies returns the time series policies of each collection, with the raw policy first.
func getPolicies(cmd *cobra.Command, db cli.Remote) (map[string][]timeSeriesPolicy, error) {
	var resp struct {
		Collections map[string]struct {
			RawPolicy *timeSeriesPolicy
			Policies  []timeSeriesPolicy
		}
	}
	err := db.Get(cmd.Context(), "/timeseries/config", nil, &resp)
	byCollection := map[string][]timeSeriesPolicy{}
	for name, c := range resp.Collections {
		if byCollection[name] = c.Policies; c.RawPolicy != nil {
			byCollection[name] = slices.Insert(c.Policies, 0, timeSeriesPolicy{Name: rawPolicyName, RetentionTime: c.RawPolicy.RetentionTime})
		}
	}
	return byCollection, err
}

// findPolicy returns the named policy of a collection, or nil if there is none. Both names are
// case-insensitive.
func findPolicy(cmd *cobra.Command, db cli.Remote, collection, name string) (*timeSeriesPolicy, error) {
	byCollection, err := getPolicies(cmd, db)
	for key, list := range byCollection {
		if i := slices.IndexFunc(list, func(p timeSeriesPolicy) bool { return strings.EqualFold(p.Name, name) }); i >= 0 && strings.EqualFold(key, collection) {
			return &list[i], nil
		}
	}
	return nil, err
}

func listPolicies(cmd *cobra.Command, db cli.Remote, _ []string) error {
	byCollection, err := getPolicies(cmd, db)
	if err != nil {
		return err
	}
	type row struct{ Collection, Policy, Aggregate, Keep string }
	var rows []row
	for _, collection := range slices.Sorted(maps.Keys(byCollection)) {
		for _, p := range byCollection[collection] {
			rows = append(rows, row{collection, p.Name, p.AggregationTime.String(), p.RetentionTime.String()})
		}
	}
	return cli.ShowList(cmd, cli.NoteIfEmpty(cmd, rows,
		"No policies: all entries are kept. Create one with rookery database time-series set."))
}

// newPolicySetCommand returns "database time-series set". The policy defaults to the raw policy,
// and a flag that is not given keeps the policy's current value. The raw policy must have no
// aggregation interval, and every other policy must have one.
func newPolicySetCommand() *cobra.Command {
	var aggregate, keep period
	cmd := cli.DatabaseCommand("set URL/DATABASE COLLECTION [POLICY]",
		"Set the retention of raw entries, or create or change a rollup", cli.NonEmptyArgs(2, 3),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			name := append(args[1:], rawPolicyName)[0]
			p, err := findPolicy(cmd, db, args[0], name)
			if err != nil {
				return err
			}
			p = cmp.Or(p, &timeSeriesPolicy{Name: name, RetentionTime: forever})
			p.AggregationTime, p.RetentionTime = cmp.Or(aggregate, p.AggregationTime), cmp.Or(keep, p.RetentionTime)
			if strings.EqualFold(name, rawPolicyName) != (p.AggregationTime == period{}) {
				return cli.Usagef("a rollup needs both a POLICY name and --aggregate")
			}
			return cli.PrintIfOK(cmd,
				db.SendJSON(cmd.Context(), http.MethodPut, "/admin/timeseries/policy", cli.Params("collection", args[0]), p, nil),
				"Policy %q of %q saved.", p.Name, args[0])
		})
	cmd.Flags().Var(&aggregate, "aggregate", "interval of the rollup, such as 1h, 1d or 1mo")
	cmd.Flags().Var(&keep, "keep", "delete entries that are older than this, such as 30d or 24mo, or forever")
	cmd.MarkFlagsOneRequired("aggregate", "keep")
	return cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/timeseries/policy",
		cli.WithLongHelp(cmd, "Without POLICY, --keep is for the raw entries. A rollup writes to a time series named SERIES@POLICY."))
}

func deletePolicy(cmd *cobra.Command, db cli.Remote, args []string) error {
	p, err := findPolicy(cmd, db, args[0], args[1])
	if err != nil {
		return err
	}
	if p == nil {
		return fmt.Errorf("collection %q has no policy %q: 'rookery database time-series list' shows them", args[0], args[1])
	}
	return cli.PrintIfOK(cmd,
		db.SendJSON(cmd.Context(), http.MethodDelete, "/admin/timeseries/policy",
			cli.Params("collection", args[0], "name", p.Name), nil, nil),
		"Policy %q deleted.", p.Name)
}
