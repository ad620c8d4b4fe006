package admin

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

const forceSwitchUsage = "change the consistency mode or write concern even if the database then waits for nodes that are down"

// withForce adds the parameter force to params if cmd has the flag --force, and it is set.
func withForce(cmd *cobra.Command, params url.Values) url.Values {
	if force, _ := cmd.Flags().GetBool("force"); force {
		params.Set("force", "true")
	}
	return params
}

func newSettingsCommand() *cobra.Command {
	cmd := cli.WithLongHelp(&cobra.Command{
		Use: "settings", Short: "Show the settings of a server, and change those of a database",
		SuggestFor: []string{"config", "configuration"},
		Example: `  rookery settings list http://127.0.0.1:8080 --changed
  rookery settings list http://127.0.0.1:8080/Northwind
  rookery settings set http://127.0.0.1:8080/Northwind Patching.MaxStepsForScript 50000 --reload
  rookery settings get http://127.0.0.1:8080/Northwind Patching.MaxStepsForScript
  rookery settings unset http://127.0.0.1:8080/Northwind Patching.MaxStepsForScript`,
	}, `A server reads its settings when it starts: see "rookery serve --help". A database can override some of them.`)
	set := cli.ServerCommand("set URL[/DATABASE] KEY VALUE", "Override a setting for a database", cli.NonEmptyArgs(3, 3), changeSetting)
	unset := cli.ServerCommand("unset URL[/DATABASE] KEY", "Let a database use the server's setting again",
		cli.NonEmptyArgs(2, 2), changeSetting)
	for _, c := range []*cobra.Command{set, unset} {
		c.Flags().Bool("reload", false, "reload the database, so that the change takes effect now; requests fail meanwhile")
		c.Flags().Bool("force", false, forceSwitchUsage)
		cli.WithLongHelp(c, `The change takes effect when the database reloads, or at once for Consistency.*. Without DATABASE, the command says how to
change the server's setting.`)
	}
	cmd.AddCommand(
		newSettingsListCommand(),
		cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/configuration/settings", set),
		cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/configuration/settings", unset),
		cli.Requires(access.AdminDatabase, "GET /databases/{db}/admin/configuration/settings",
			cli.ServerCommand("get URL[/DATABASE] KEY", "Print the value of a setting", cli.NonEmptyArgs(2, 2),
				func(cmd *cobra.Command, target cli.Remote, args []string) error {
					s, err := getSetting(cmd, target, args[0])
					return cli.PrintIfOK(cmd, err, "%s", s.Value)
				})),
	)
	return cmd
}

// remoteSetting is a setting as the server reports it. Acts is false if the server accepts the
// setting but ignores it. OfDatabases is true if a database can override it.
type remoteSetting struct {
	Key, Value, Default, Source string
	Acts, OfDatabases           bool
}

// getSettings returns the settings of target in two parallel slices: as the server sent them, and
// decoded.
func getSettings(cmd *cobra.Command, target cli.Remote) (raw []json.RawMessage, list []remoteSetting, err error) {
	var resp struct{ Settings []json.RawMessage }
	if err := target.Get(cmd.Context(), "/admin/configuration/settings", nil, &resp); err != nil {
		return nil, nil, err
	}
	err = json.Unmarshal(cli.JoinArray(resp.Settings), &list)
	return resp.Settings, list, err
}

func getSetting(cmd *cobra.Command, target cli.Remote, key string) (remoteSetting, error) {
	_, settings, err := getSettings(cmd, target)
	if err != nil {
		return remoteSetting{}, err
	}
	var keys []string
	for _, s := range settings {
		if keys = append(keys, s.Key); strings.EqualFold(s.Key, key) {
			return s, nil
		}
	}
	return remoteSetting{}, cli.Usagef("unknown setting %q%s", key,
		cmp.Or(cli.DidYouMean(key, keys), ": 'rookery settings list' shows all"))
}

// newSettingsListCommand returns "settings list". It lists the settings whose keys contain TEXT.
// For a database, it lists only overridable settings. It omits an unset setting if --changed is
// given, or if the server would ignore the setting anyway.
func newSettingsListCommand() *cobra.Command {
	var onlyChanged bool
	cmd := cli.ServerCommand("list URL[/DATABASE] [TEXT]", "List settings with their values and sources", cobra.RangeArgs(1, 2),
		func(cmd *cobra.Command, target cli.Remote, args []string) error {
			raw, settings, err := getSettings(cmd, target)
			if err != nil {
				return err
			}
			var matching []json.RawMessage
			for i, s := range settings {
				isDefault, matches := s.Source == "Default", strings.Contains(strings.ToLower(s.Key), strings.ToLower(strings.Join(args, "")))
				if matches && (!isDefault || s.Acts && !onlyChanged) && (target.Name == "" || s.OfDatabases) {
					matching = append(matching, raw[i])
				}
			}
			return cli.ShowResults(cmd, cli.NoteIfEmpty(cmd, matching, "No settings match."), func(s *remoteSetting) any {
				return struct{ Key, Value, Default, Source string }{s.Key, s.Value, s.Default, s.Source}
			}, cli.FullTable)
		})
	cmd.Flags().BoolVar(&onlyChanged, "changed", false, "only settings that were set")
	return cli.Requires(access.AdminDatabase, "GET /databases/{db}/admin/configuration/settings",
		cli.WithLongHelp(cli.WithOutput(cmd),
			`For a database, the list has the settings that it can override. With TEXT, it has only keys that contain the text. The formats
json and ndjson also describe each setting.`))
}

// changeSetting overrides the setting args[0] for a database with the value args[1]. If args has no
// value, it removes the override.
func changeSetting(cmd *cobra.Command, target cli.Remote, args []string) error {
	setting, err := getSetting(cmd, target, args[0])
	if err != nil {
		return err
	}
	if target.Name == "" || !setting.OfDatabases {
		advice := fmt.Sprintf("a server reads %s when it starts: change --%[1]s, ROOKERY_%s or its settings file, and restart it",
			setting.Key, strings.ReplaceAll(setting.Key, ".", "_"))
		if setting.OfDatabases {
			advice += ". To change it for one database, add the database to the URL"
		}
		return cli.Usagef("%s", advice)
	}
	var value *string
	if len(args) == 2 {
		value = &args[1]
	}
	isChanged, err := putSetting(cmd, target, setting.Key, value)
	if err != nil {
		return err
	}
	if !isChanged {
		return cli.PrintIfOK(cmd, nil, "Database %q does not override %s.", target.Name, setting.Key)
	}
	if reload, _ := cmd.Flags().GetBool("reload"); !reload {
		if strings.HasPrefix(setting.Key, "Consistency.") || setting.Key == config.FailOnHintsKey ||
			setting.Key == config.IntegerDivisionKey || setting.Key == config.QueryMemoryKey || setting.Key == config.SearchAnalyzerKey {
			return cli.PrintIfOK(cmd, nil, "Setting %s saved. It needs no reload.", setting.Key)
		}
		return cli.PrintIfOK(cmd, nil, "Setting %s saved. It takes effect after 'rookery database reload'.", setting.Key)
	}
	if err := reloadDatabase(cmd, target); err != nil {
		return fmt.Errorf("the setting was saved, but the reload failed: %w", err)
	}
	return cli.PrintIfOK(cmd, nil, "Setting %s saved, and database %q reloaded.", setting.Key, target.Name)
}

// putSetting overrides one setting of db, or removes the override if value is nil. It reports false if
// there was no override to remove.
func putSetting(cmd *cobra.Command, db cli.Remote, key string, value *string) (isChanged bool, err error) {
	err = updateRecord(cmd.Context(), db, func(record recordSnapshot) error {
		overrides := cli.Object{}
		maps.Copy(overrides, record.Settings)
		isChanged = overrides.Remove(key) || value != nil
		if !isChanged {
			return nil
		}
		overrides[key] = value // The server keeps a consistency setting that is omitted instead of null.
		params := withForce(cmd, record.precondition())
		return db.SendJSON(cmd.Context(), http.MethodPut, "/admin/configuration/settings", params, overrides, nil)
	})
	return isChanged, err
}
