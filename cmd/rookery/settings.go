package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"

	"github.com/spf13/cobra"
)

func newSettingsCommand() *cobra.Command {
	cmd := explained(&cobra.Command{
		Use: "settings", Short: "Show the settings of a server, and change those of a database", SuggestFor: []string{"config", "configuration"},
		Example: `  rookery settings list http://127.0.0.1:8080 --changed
  rookery settings list http://127.0.0.1:8080/Northwind
  rookery settings set http://127.0.0.1:8080/Northwind Patching.MaxStepsForScript 50000 --reload
  rookery settings get http://127.0.0.1:8080/Northwind Patching.MaxStepsForScript
  rookery settings unset http://127.0.0.1:8080/Northwind Patching.MaxStepsForScript`,
	}, `A server reads its settings when it starts: see "rookery serve --help". A database can override some of them.`)
	set := onServer("set URL[/DATABASE] KEY VALUE", "Override a setting for a database", named(3, 3), changeSetting)
	unset := onServer("unset URL[/DATABASE] KEY", "Let a database use the server's setting again", named(2, 2), changeSetting)
	for _, c := range []*cobra.Command{set, unset} {
		c.Flags().Bool("reload", false, "reload the database, so that the change takes effect now; requests fail meanwhile")
		explained(c, "The change takes effect when the database reloads. Without DATABASE, the command says how to change the server's setting.")
	}
	cmd.AddCommand(newSettingsListCommand(), set, unset,
		onServer("get URL[/DATABASE] KEY", "Print the value of a setting", named(2, 2), func(cmd *cobra.Command, at remoteDatabase, args []string) error {
			s, err := at.setting(cmd, args[0])
			return said(cmd, err, "%s", s.Value)
		}),
	)
	return cmd
}

type remoteSetting struct {
	Key, Value, Default, Source string
	Acts, OfDatabases           bool
}

func (d remoteDatabase) settings(cmd *cobra.Command) (texts []json.RawMessage, list []remoteSetting, err error) {
	var got struct{ Settings []json.RawMessage }
	if err := d.get(cmd.Context(), "/admin/configuration/settings", nil, &got); err != nil {
		return nil, nil, err
	}
	err = json.Unmarshal(joined(got.Settings), &list)
	return got.Settings, list, err
}

func (d remoteDatabase) setting(cmd *cobra.Command, key string) (remoteSetting, error) {
	_, all, err := d.settings(cmd)
	if err != nil {
		return remoteSetting{}, err
	}
	var keys []string
	for _, s := range all {
		if keys = append(keys, s.Key); strings.EqualFold(s.Key, key) {
			return s, nil
		}
	}
	return remoteSetting{}, usagef("unknown setting %q%s", key, cmp.Or(didYouMean(key, keys), ": 'rookery settings list' shows all"))
}

func newSettingsListCommand() *cobra.Command {
	var changed bool
	cmd := onServer("list URL[/DATABASE] [TEXT]", "List settings with their values and sources", cobra.RangeArgs(1, 2), func(cmd *cobra.Command, at remoteDatabase, args []string) error {
		texts, all, err := at.settings(cmd)
		if err != nil {
			return err
		}
		var shown []json.RawMessage
		for i, s := range all {
			isDefault, matches := s.Source == "Default", strings.Contains(strings.ToLower(s.Key), strings.ToLower(strings.Join(args, "")))
			if matches && (!isDefault || s.Acts && !changed) && (at.name == "" || s.OfDatabases) {
				shown = append(shown, texts[i])
			}
		}
		return showResults(cmd, noteIfEmpty(cmd, shown, "No settings match."), func(s *remoteSetting) any {
			return struct{ Key, Value, Default, Source string }{s.Key, s.Value, s.Default, s.Source}
		}, wholeTable)
	})
	cmd.Flags().BoolVar(&changed, "changed", false, "only settings that were set")
	return explained(withOutput(cmd), `For a database, the list has the settings that it can override. With TEXT, it has only keys that contain the text. The formats
json and ndjson also describe each setting.`)
}

// changeSetting sets the key in args to the value after it, or removes it if there is none.
func changeSetting(cmd *cobra.Command, at remoteDatabase, args []string) error {
	s, err := at.setting(cmd, args[0])
	if err != nil {
		return err
	}
	if at.name == "" || !s.OfDatabases {
		advice := fmt.Sprintf("a server reads %s when it starts: change --%[1]s, ROOKERY_%s or its settings file, and restart it", s.Key, strings.ReplaceAll(s.Key, ".", "_"))
		if s.OfDatabases {
			advice += ". To change it for one database, add the database to the URL"
		}
		return usagef("%s", advice)
	}
	var record struct{ Settings object }
	if err := at.get(cmd.Context(), "/admin/record", nil, &record); err != nil {
		return err
	}
	own := object{}
	maps.Copy(own, record.Settings)
	if had := own.remove(s.Key); len(args) == 2 {
		own[s.Key] = args[1]
	} else if !had {
		return said(cmd, nil, "Database %q does not override %s.", at.name, s.Key)
	}
	if err := at.exchange(cmd.Context(), http.MethodPut, "/admin/configuration/settings", nil, own, nil); err != nil {
		return err
	}
	if reload, _ := cmd.Flags().GetBool("reload"); !reload {
		return said(cmd, nil, "Setting %s saved. It takes effect after 'rookery database reload'.", s.Key)
	}
	if err := reloadDatabase(cmd, at); err != nil {
		return fmt.Errorf("the setting was saved, but the reload failed: %w", err)
	}
	return said(cmd, nil, "Setting %s saved, and database %q reloaded.", s.Key, at.name)
}
