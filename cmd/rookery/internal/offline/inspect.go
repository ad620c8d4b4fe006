package offline

import (
	"fmt"
	"io"
	"path/filepath"
	"strconv"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/storage"
)

func newInspectCommand() *cobra.Command {
	var page uint64
	cmd := &cobra.Command{
		Use:   "inspect DIR",
		Short: "Dump the contents of an offline data directory as text (read-only)",
		Example: `  rookery inspect ./data/Databases/northwind
  rookery inspect ./data/Databases/northwind --page 12
  rookery inspect storage ./data --details`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			dump := (*storage.Env).Dump
			if cmd.Flags().Changed("page") {
				dump = func(env *storage.Env, out io.Writer) error { return env.DumpPage(out, storage.PageNo(page)) }
			}
			return inspect(cmd.OutOrStdout(), vfs.OS(), filepath.ToSlash(args[0]), dump)
		},
	}
	cmd.Flags().Uint64Var(&page, "page", 0, "show only the header of the page with this number, and verify its checksum")
	cmd.AddCommand(newInspectIOCommand())
	cmd.AddCommand(newInspectStorageCommand())
	return cli.UsesFiles(cmd)
}

// inspect calls dump for each environment at or below dir. Unlike check, it does not descend into
// the indexes of a database.
func inspect(out io.Writer, fsys vfs.FS, dir string, dump func(*storage.Env, io.Writer) error) error {
	_, err := forEachEnvironment(fsys, dir, func(env *storage.Env, envDir string) (int, error) {
		fmt.Fprintf(out, "environment %s\n", envDir)
		return 0, dump(env, out)
	})
	return err
}

func newInspectStorageCommand() *cobra.Command {
	var details bool
	cmd := &cobra.Command{
		Use:   "storage DIR",
		Short: "Show what uses the disk space of an offline data directory (read-only)",
		Long: `Show what uses the disk space of each storage environment in DIR: data structures, free pages, preallocated pages and
journals. Stop the server first. For a running server, use "rookery database storage".`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return inspectStorage(cmd.OutOrStdout(), vfs.OS(), filepath.ToSlash(args[0]), details)
		},
	}
	cmd.Flags().BoolVar(&details, "details", false, "read all pages to measure how full they are")
	return cli.UsesFiles(cmd)
}

// inspectStorage prints the storage report of each environment at or below dir. Like inspect, it
// does not descend into the indexes of a database.
func inspectStorage(out io.Writer, fsys vfs.FS, dir string, details bool) error {
	_, err := forEachEnvironment(fsys, dir, func(env *storage.Env, envDir string) (int, error) {
		report, err := env.Report(details, nil)
		if err != nil {
			return 0, err
		}
		fmt.Fprintf(out, "environment %s: transaction %d, %d bytes\n", envDir, report.Tx, report.TotalBytes())
		table := tabwriter.NewWriter(out, 0, 0, 2, ' ', tabwriter.AlignRight)
		printStorageReport(table, report, details)
		return 0, table.Flush()
	})
	return err
}

// printStorageReport writes a line for each structure and for each other use of disk space. Each
// column ends with a tab, for a tabwriter.
//
// The lines above "= data file" add up to the size of that file. Used pages that are not in the
// file yet (r.BeyondFileBytes) are therefore subtracted.
func printStorageReport(out io.Writer, r storage.Report, details bool) {
	header := "bytes\tbranch\tleaf\tsection\toverflow\tentries\t"
	if details {
		header += "full\t"
	}
	fmt.Fprintln(out, header+" structure")
	for _, s := range r.Structures {
		name := s.Kind + " " + strconv.Quote(s.Name)
		if s.Name == "" {
			name = "catalog"
		}
		fmt.Fprintf(out, "%d\t%d\t%d\t%d\t%d\t%d\t", s.Bytes, s.BranchPages, s.LeafPages, s.SectionPages, s.OverflowPages, s.Entries)
		if details {
			fmt.Fprintf(out, "%.0f %%\t", 100*s.Density)
		}
		fmt.Fprintln(out, " "+name)
	}
	padding := "\t\t\t\t\t\t"
	if details {
		padding += "\t"
	}
	for _, part := range []struct {
		bytes int64
		label string
	}{
		{r.ReservedBytes + r.BitmapBytes, "reserved pages and free-page bitmaps"},
		{r.FreeBytes, "free pages"},
		{r.PreallocatedBytes, "preallocated pages"},
		{-r.BeyondFileBytes, "of which not flushed yet"},
		{r.DataBytes, "= data file"},
		{r.HeaderBytes, "headers"},
		{r.TotalBytes() - r.DataBytes - r.HeaderBytes, "journals and page images"},
	} {
		fmt.Fprintf(out, "%d%s %s\n", part.bytes, padding, part.label)
	}
}
