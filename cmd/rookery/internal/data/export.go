package data

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// exportFlags are the flags of rookery export.
type exportFlags struct {
	transferFlags
	compression string
	columns     string
	delimiter   string
	decimal     string
	spreadsheet bool
}

func newExportCommand() *cobra.Command {
	var flags exportFlags
	cmd := &cobra.Command{
		Use:   "export URL/DATABASE FILE",
		Short: "Export a database to a file",
		Long: `Export a database to FILE: documents with their attachments, counters, time series and revisions, plus indexes, identities,
compare-exchange values and configuration. Import the file with "rookery import" or an official RavenDB client.

The file extension sets the format unless you use --format. .csv and .jsonl contain documents only. Add .gz or .zst to
compress the file. Use "-" for standard output. FILE appears under its name only when the export is complete.

CSV has two forms. The exact one can be imported without loss. The one for --spreadsheet is for opening in Excel, LibreOffice
or Google Sheets: codes keep their leading zeros, and no text runs as a formula.`,
		Example: `  rookery export http://127.0.0.1:8080/Northwind shop.ravendbdump
  rookery export http://127.0.0.1:8080/Northwind --collection Orders - --format lines | jq .Total
  rookery export http://127.0.0.1:8080/Northwind --collection Products --spreadsheet products.csv`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			db, err := cli.ParseDatabaseURL(args[0])
			if err != nil {
				return err
			}
			return exportToFile(cmd, db, args[1], &flags)
		},
	}
	flags.register(cmd)
	cmd.Flags().Var(cmd.Flag("only").Value, "collection", "the same as --only")
	cmd.Flags().StringVar(&flags.compression, "compression", "", "none, gzip or zstd")
	cmd.Flags().StringVar(&flags.columns, "columns", "", "CSV columns, comma-separated, e.g. @id,Name,Address.City (default: all)")
	cmd.Flags().BoolVar(&flags.spreadsheet, "spreadsheet", false, "write CSV for Excel and other spreadsheets")
	cmd.Flags().StringVar(&flags.delimiter, "delimiter", "",
		`CSV delimiter: one character, or "tab" (default: ",", or ";" with --decimal ",")`)
	cmd.Flags().StringVar(&flags.decimal, "decimal", "", `decimal separator for --spreadsheet, "." or ","`)
	return cli.Requires(access.ReadDatabase, "POST /databases/{db}/smuggler/export", cmd)
}

// formatFromFileName derives the format and the compression from the extensions of a file name.
// Each is empty if the name does not determine it.
func formatFromFileName(name string) (format, compression string) {
	name = strings.ToLower(name)
	for ext, c := range map[string]string{".gz": "gzip", ".zst": "zstd"} {
		if base, ok := strings.CutSuffix(name, ext); ok {
			name, compression = base, c
		}
	}
	switch {
	case strings.HasSuffix(name, ".csv"):
		format = "csv"
	case strings.HasSuffix(name, ".jsonl"), strings.HasSuffix(name, ".ndjson"):
		format = "lines"
	}
	return format, compression
}

// exportToFile exports db to the named file, or to standard output if name is "-". The file
// appears only when the export is complete.
func exportToFile(cmd *cobra.Command, db cli.Remote, name string, flags *exportFlags) error {
	options, err := flags.options()
	if err != nil {
		return err
	}
	format, compression := formatFromFileName(name)
	if flags.decimal != "" && !flags.spreadsheet {
		return cli.Usagef("--decimal needs --spreadsheet: the exact form always has a decimal point")
	}
	params := url.Values{}
	if flags.spreadsheet {
		format = cmp.Or(format, "csv")
		params.Set("spreadsheet", "true")
	}
	for key, value := range map[string]string{
		"format": cmp.Or(flags.format, format), "compression": cmp.Or(flags.compression, compression), "columns": flags.columns,
		"delimiter": flags.delimiter, "decimal": flags.decimal,
	} {
		if value != "" {
			params.Set(key, value)
		}
	}
	if name == "-" {
		return export(cmd, db, params, options, cmd.OutOrStdout())
	}
	if err := cli.WriteAtomically(name, func(w io.Writer) error { return export(cmd, db, params, options, w) }); err != nil {
		return err
	}
	info, err := os.Stat(name)
	if err == nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "exported %s to %s (%d bytes)\n", db.Name, name, info.Size())
	}
	return err
}

// export requests an export and copies the response to w. options is the JSON from
// transferFlags.options.
//
// The server runs the export as an operation, under an ID that export reserves first. A response
// that ends early cannot carry an error message, so export then gets the cause from the state of
// that operation.
func export(cmd *cobra.Command, db cli.Remote, params url.Values, options []byte, w io.Writer) error {
	ctx := cmd.Context()
	id, err := db.ReserveOperationID(ctx)
	if err != nil {
		return err
	}
	params.Set("operationId", id)
	resp, err := db.Send(ctx, http.MethodPost, "/smuggler/export", params, bytes.NewReader(options), "application/json")
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if _, err := io.Copy(w, resp.Body); err != nil {
		return db.OperationError(ctx, id, err)
	}
	var state struct{ Result struct{ Notes []string } }
	// Print the server's notes on the export. The file is complete even if they cannot be fetched.
	if db.Get(ctx, "/operations/state", url.Values{"id": {id}}, &state) == nil {
		for _, note := range state.Result.Notes {
			fmt.Fprintln(cli.TerminalSafe(cmd.ErrOrStderr()), note)
		}
	}
	return nil
}
