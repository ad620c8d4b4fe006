package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
)

const serverWidePath = "/admin/configuration/server-wide"

func newServerWideCommand() *cobra.Command {
	cmd := explained(&cobra.Command{
		Use: "server-wide", Short: "Manage the schedules that back up all databases",
		Example: `  rookery backup server-wide schedule http://127.0.0.1:8080 nightly /backups --keep 30d --exclude Scratch
  rookery backup server-wide list http://127.0.0.1:8080
  rookery backup server-wide disable http://127.0.0.1:8080 nightly
  rookery backup server-wide enable http://127.0.0.1:8080 nightly
  rookery backup server-wide delete http://127.0.0.1:8080 nightly`,
	}, `Each database, also one that is created later, gets its own subfolder. "rookery backup status" shows the state of its backups.`)
	var f scheduleFlags
	var excluded []string
	schedule := onServer("schedule URL NAME TARGET...", "Create or replace a schedule for all databases", named(3, anyNumber), func(cmd *cobra.Command, server remoteDatabase, args []string) error {
		body, err := f.scheduled(cmd, server, args[0], args[1:])
		if err != nil {
			return err
		}
		exists, err := server.hasServerWide(cmd, args[0])
		if err != nil {
			return err
		}
		if exists && !f.replace {
			return errScheduleExists(args[0])
		}
		body["ExcludedDatabases"] = excluded
		return said(cmd, server.exchange(cmd.Context(), http.MethodPut, serverWidePath+"/backup", nil, body, nil), "Schedule %q saved.", args[0])
	})
	f.register(schedule)
	schedule.Flags().StringArrayVar(&excluded, "exclude", nil, "do not back up this `database`; can be repeated")
	cmd.AddCommand(
		schedule, withOutput(onServer("list URL", "List the server-wide schedules", cobra.ExactArgs(1), listServerWide)),
		onServerWide("enable", "Enable a server-wide schedule", http.MethodPost, "/state"),
		onServerWide("disable", "Disable a server-wide schedule", http.MethodPost, "/state"),
		onServerWide("delete", "Delete a server-wide schedule, and keep its files", http.MethodDelete, "/task"),
	)
	return cmd
}

type serverWideSchedule struct {
	Name, BackupType, FullBackupFrequency, IncrementalBackupFrequency string
	Disabled                                                          bool
	ExcludedDatabases                                                 []string
}

func listServerWide(cmd *cobra.Command, server remoteDatabase, _ []string) error {
	var got struct{ Results []json.RawMessage }
	if err := server.get(cmd.Context(), serverWidePath+"/tasks", given("type", "Backup"), &got); err != nil {
		return err
	}
	none := "No server-wide schedules. Create one with rookery backup server-wide schedule."
	return showResults(cmd, noteIfEmpty(cmd, got.Results, none), func(s *serverWideSchedule) any {
		return struct{ Name, Type, Full, Incremental, Disabled, Excluded any }{
			s.Name, s.BackupType, s.FullBackupFrequency, s.IncrementalBackupFrequency, s.Disabled, strings.Join(s.ExcludedDatabases, ","),
		}
	}, wholeTable)
}

func (d remoteDatabase) hasServerWide(cmd *cobra.Command, name string) (bool, error) {
	var got struct{ Results []json.RawMessage }
	err := d.get(cmd.Context(), serverWidePath+"/tasks", given("type", "Backup", "name", name), &got)
	return len(got.Results) > 0, err
}

func onServerWide(verb, short, method, route string) *cobra.Command {
	return onServer(verb+" URL NAME", short, named(2, 2), func(cmd *cobra.Command, server remoteDatabase, args []string) error {
		if exists, err := server.hasServerWide(cmd, args[0]); err != nil {
			return err
		} else if !exists {
			return fmt.Errorf("there is no server-wide schedule %q: 'rookery backup server-wide list' shows them", args[0])
		}
		params := given("type", "Backup", "name", args[0])
		if method == http.MethodPost {
			params.Set("disable", strconv.FormatBool(verb == "disable"))
		}
		return said(cmd, server.exchange(cmd.Context(), method, serverWidePath+route, params, nil, nil), "Schedule %q %sd.", args[0], verb)
	})
}
