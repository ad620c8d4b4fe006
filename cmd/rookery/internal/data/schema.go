package data

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/spelling"
	"github.com/rookerydb/rookery/internal/query/schema"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// schemaFlags holds the flags of "rookery schema".
type schemaFlags struct {
	sample int
	json   bool
}

func newSchemaCommand() *cobra.Command {
	var flags schemaFlags
	cmd := &cobra.Command{
		Use:   "schema URL/DATABASE [COLLECTION]",
		Short: "Show the fields of collections",
		Long: `Show the fields of a collection, or of all collections: their types, the share of documents that have them, and example
values. The figures come from a sample that is spread over the whole collection, so a rare field may be missing.`,
		Example: `  rookery schema http://127.0.0.1:8080/Northwind
  rookery schema http://127.0.0.1:8080/Northwind Orders --sample 10000 --json`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			db, err := cli.ParseDatabaseURL(args[0])
			if err != nil {
				return err
			}
			if flags.sample < 1 || flags.sample > schema.SampleMax {
				return cli.Usagef("--sample must be from 1 to %d", schema.SampleMax)
			}
			return showSchemas(cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr(), db, strings.Join(args[1:], ""), flags)
		},
	}
	cmd.Flags().IntVar(&flags.sample, "sample", schema.SampleDefault, "how many documents of a collection to examine")
	cmd.Flags().BoolVar(&flags.json, "json", false, "print one JSON object per collection")
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/collections/schema", cmd)
}

// collectionSchema is the server's description of the fields of a collection. Documents is the
// number of documents in the collection, and Sampled is the number that the server examined.
// Truncated means that some documents were too wide or too deep to examine completely, so that
// Fields is incomplete.
//
// For each field, Count is the number of examined documents that have it, Types gives that number
// for each JSON type, and Samples holds example values.
type collectionSchema struct {
	Collection string
	Documents  int64
	Sampled    int
	Truncated  bool
	Fields     []struct {
		Path    string
		Count   int
		Types   map[string]int
		Samples []json.RawMessage
	}
}

func fetchSchema(ctx context.Context, db cli.Remote, collection string, sample int) (s collectionSchema, err error) {
	err = db.Get(ctx, "/collections/schema", url.Values{"name": {collection}, "sample": {strconv.Itoa(sample)}}, &s)
	return s, err
}

// collectionNames returns the sorted names of the collections that have documents.
func collectionNames(ctx context.Context, db cli.Remote) ([]string, error) {
	var stats struct{ Collections map[string]int64 }
	err := db.Get(ctx, "/collections/stats", nil, &stats)
	maps.DeleteFunc(stats.Collections, func(_ string, documents int64) bool { return documents == 0 })
	return slices.Sorted(maps.Keys(stats.Collections)), err
}

// showSchemas prints the schema of one collection, or of all collections if collection is empty.
func showSchemas(ctx context.Context, out, stderr io.Writer, db cli.Remote, collection string, flags schemaFlags) error {
	collections, err := collectionNames(ctx, db)
	if err != nil {
		return err
	}
	names := collections
	if collection != "" {
		names = []string{collection}
	} else if len(collections) == 0 {
		fmt.Fprintln(stderr, "The database has no documents. Add some with 'rookery import'.")
	}
	for i, name := range names {
		s, err := fetchSchema(ctx, db, name, flags.sample)
		switch {
		case err != nil:
		case s.Documents == 0 && collection != "":
			err = emptyCollectionError(collection, collections)
		case flags.json:
			err = s.printJSON(out)
		default:
			if i > 0 {
				fmt.Fprintln(out)
			}
			err = s.print(out)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func emptyCollectionError(name string, collections []string) error {
	if suggestion := spelling.Suggest(name, collections...); suggestion != "" {
		return fmt.Errorf("the collection %q has no documents: did you mean %q?", name, suggestion)
	}
	return fmt.Errorf("the collection %q has no documents: leave out the name to see all collections", name)
}

func (s *collectionSchema) printJSON(out io.Writer) error {
	text, err := json.Marshal(s)
	if err == nil {
		_, err = fmt.Fprintf(out, "%s\n", cli.EscapeControls(text))
	}
	return err
}

func (s *collectionSchema) print(out io.Writer) error {
	documentCount := fmt.Sprintf("%d documents", s.Documents)
	if s.Documents == 1 {
		documentCount = "1 document"
	} else if int64(s.Sampled) < s.Documents {
		documentCount += fmt.Sprintf(", %d sampled", s.Sampled)
	}
	fmt.Fprintf(out, "%s: %s\n", cli.OneLine(s.Collection), documentCount)
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "FIELD\tTYPE\tPRESENT\tEXAMPLES")
	for _, f := range s.Fields {
		types := slices.Sorted(maps.Keys(f.Types))
		slices.SortStableFunc(types, func(a, b string) int { return f.Types[b] - f.Types[a] })
		if len(types) > 1 {
			for i, name := range types {
				types[i] += " " + formatPercent(f.Types[name], f.Count)
			}
		}
		var examples []string
		for _, text := range f.Samples {
			examples = append(examples, string(text))
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", cli.OneLine(f.Path), strings.Join(types, ", "),
			formatPercent(f.Count, s.Sampled), cli.Truncate(cli.OneLine(strings.Join(examples, ", "))))
	}
	err := table.Flush()
	if s.Truncated {
		fmt.Fprintln(out, "Some documents are too wide or too deep to be examined completely.")
	}
	return err
}

// formatPercent formats part/total as a rounded percentage. It returns "100%" only if part equals
// total, and never returns "0%".
func formatPercent(part, total int) string {
	switch percent := (200*part + total) / max(2*total, 1); {
	case percent == 0:
		return "<1%"
	case percent == 100 && part < total:
		return ">99%"
	default:
		return strconv.Itoa(percent) + "%"
	}
}
