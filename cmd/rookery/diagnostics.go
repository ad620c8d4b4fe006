package main

import (
	"encoding/json"
	"net/http"

	"github.com/spf13/cobra"
)

func newDebugPackageCommand() *cobra.Command {
	cmd := onServer("debug-package URL[/DATABASE] FILE", "Save diagnostics of a server or a database as a ZIP file", named(2, 2), func(cmd *cobra.Command, at remoteDatabase, args []string) error {
		resp, err := at.send(cmd.Context(), http.MethodGet, at.adminOfServer("/debug/info-package"), nil, nil, "")
		if err != nil {
			return err
		}
		defer func() { _ = resp.Body.Close() }()
		size, err := saveFile(cmd, args[0], resp.Body)
		if err == nil && args[0] != "-" {
			note(cmd, "Debug package saved to %s (%s).", args[0], sizeText(size))
		}
		return err
	})
	cmd.Example = "  rookery debug-package http://127.0.0.1:8080 debug.zip"
	return explained(cmd, `Send the file to whoever is helping you troubleshoot. It has settings, metrics, the log, and the statistics and index definitions of
databases. It has no documents or secrets, but may contain document IDs. Use "-" for standard output.`)
}

// newReportCommand returns a command that shows what a route of the server returns.
func newReportCommand(verb, short, path string) *cobra.Command {
	return withOutput(onServer(verb+" URL", short, cobra.ExactArgs(1), func(cmd *cobra.Command, server remoteDatabase, _ []string) error {
		var report json.RawMessage
		if err := server.get(cmd.Context(), path, nil, &report); err != nil {
			return err
		}
		return showObject(cmd, report)
	}))
}
