package admin

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// remoteSize is a size as the API represents it.
type remoteSize struct{ SizeInBytes int64 }

// isTableOutput reports whether the output format of cmd is table.
func isTableOutput(cmd *cobra.Command) bool {
	format, _ := cli.OutputFormat(cmd.Flag("output").Value.String(), cli.IsTerminal(cmd.OutOrStdout()))
	return format == "table"
}

// sizeCell returns a size for output: formatted with a unit in a table, and as a number of bytes in
// machine-readable formats.
func sizeCell(cmd *cobra.Command, bytes int64) any {
	if isTableOutput(cmd) {
		return cli.FormatSize(bytes)
	}
	return bytes
}

func newDatabaseStatsCommand() *cobra.Command {
	cmd := cli.DatabaseCommand("stats URL/DATABASE", "Show the counts and sizes of a database on one node", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			var text json.RawMessage
			if err := db.Get(cmd.Context(), "/stats/detailed", nil, &text); err != nil {
				return err
			}
			if !isTableOutput(cmd) {
				return cli.ShowObject(cmd, text)
			}
			var stats struct {
				CountOfDocuments, CountOfDocumentsConflicts, CountOfRevisionDocuments, CountOfTombstones, CountOfAttachments  int64
				CountOfCounterEntries, CountOfTimeSeriesSegments, CountOfIdentities, CountOfCompareExchange, LastDatabaseEtag int64

				Indexes                          []struct{ IsStale bool }
				SizeOnDisk                       remoteSize
				DatabaseID, DatabaseChangeVector string
			}
			if err := json.Unmarshal(text, &stats); err != nil {
				return err
			}
			indexes := len(stats.Indexes)
			stale := len(slices.DeleteFunc(stats.Indexes, func(x struct{ IsStale bool }) bool { return !x.IsStale }))
			return cli.ShowList(cmd, []struct{ Property, Value any }{
				{"Documents", stats.CountOfDocuments},
				{"Documents in conflict", stats.CountOfDocumentsConflicts},
				{"Revisions", stats.CountOfRevisionDocuments},
				{"Tombstones", stats.CountOfTombstones},
				{"Attachments", stats.CountOfAttachments},
				{"Counters", stats.CountOfCounterEntries},
				{"Time series segments", stats.CountOfTimeSeriesSegments},
				{"Identities", stats.CountOfIdentities},
				{"Compare-exchange values", stats.CountOfCompareExchange},
				{"Indexes", indexes},
				{"Stale indexes", stale},
				{"Size on disk", cli.FormatSize(stats.SizeOnDisk.SizeInBytes)},
				{"Last etag", stats.LastDatabaseEtag},
				{"Change vector", stats.DatabaseChangeVector},
				{"Database ID", stats.DatabaseID},
			})
		})
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/stats/detailed",
		cli.WithLongHelp(cli.WithOutput(cmd), "The formats json, ndjson and csv have all properties of the API."))
}

func newCollectionsCommand() *cobra.Command {
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/collections/stats/detailed",
		cli.WithOutput(cli.DatabaseCommand("collections URL/DATABASE", "List the collections with their counts and sizes", cobra.ExactArgs(1),
			func(cmd *cobra.Command, db cli.Remote, _ []string) error {
				var resp struct {
					Collections map[string]struct {
						CountOfDocuments                             int64
						DocumentsSize, RevisionsSize, TombstonesSize remoteSize
					}
				}
				if err := db.Get(cmd.Context(), "/collections/stats/detailed", nil, &resp); err != nil {
					return err
				}
				var rows []struct{ Name, Documents, Size, RevisionsSize, TombstonesSize any }
				for _, name := range slices.Sorted(maps.Keys(resp.Collections)) {
					c := resp.Collections[name]
					rows = append(rows, struct{ Name, Documents, Size, RevisionsSize, TombstonesSize any }{
						name, c.CountOfDocuments, sizeCell(cmd, c.DocumentsSize.SizeInBytes),
						sizeCell(cmd, c.RevisionsSize.SizeInBytes), sizeCell(cmd, c.TombstonesSize.SizeInBytes),
					})
				}
				return cli.ShowList(cmd, cli.NoteIfEmpty(cmd, rows, "No collections. Storing a document creates its collection."))
			})))
}

// newStorageCommand returns "database storage", which prints a row for the storage environment of
// the documents, and one for each index. The column Journals counts all of an environment's space
// outside its data file.
func newStorageCommand() *cobra.Command {
	type environment struct {
		Name, Type string
		Report     struct {
			TotalBytes int64
			DataFile   struct{ AllocatedSpaceInBytes, UsedSpaceInBytes, FreeSpaceInBytes int64 }
		}
	}
	cmd := cli.DatabaseCommand("storage URL/DATABASE", "Show the disk space of the documents and of each index", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			var resp struct{ Results []json.RawMessage }
			if err := db.Get(cmd.Context(), "/debug/storage/report", nil, &resp); err != nil {
				return err
			}
			return cli.ShowResults(cmd, resp.Results, func(e *environment) any {
				file := e.Report.DataFile
				return struct{ Name, Type, Total, Used, Free, Journals any }{
					e.Name, e.Type, sizeCell(cmd, e.Report.TotalBytes), sizeCell(cmd, file.UsedSpaceInBytes),
					sizeCell(cmd, file.FreeSpaceInBytes),
					sizeCell(cmd, e.Report.TotalBytes-file.AllocatedSpaceInBytes),
				}
			}, cli.FullTable)
		})
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/debug/storage/report",
		cli.WithLongHelp(cli.WithOutput(cmd),
			`Free space is reused for new data; "rookery database compact" returns it to the disk. The formats json and ndjson list
every table and tree.`))
}

// newDatabaseRecordCommand returns "database record", which prints the database record: the whole
// configuration of a database, as the cluster stores it.
func newDatabaseRecordCommand() *cobra.Command {
	return cli.Requires(access.AdminDatabase, "GET /databases/{db}/admin/record",
		cli.DatabaseCommand("record URL/DATABASE", "Print the whole configuration of a database as JSON", cobra.ExactArgs(1),
			func(cmd *cobra.Command, db cli.Remote, _ []string) error {
				var record json.RawMessage
				if err := db.Get(cmd.Context(), "/admin/record", nil, &record); err != nil {
					return err
				}
				return cli.PrintJSON(cmd, record)
			}))
}
