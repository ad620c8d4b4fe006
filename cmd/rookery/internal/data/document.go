package data

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newDocumentCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "document", Short: "Read, write, patch and delete documents and their extensions", SuggestFor: []string{"doc", "docs"},
		Example: `  rookery document list http://127.0.0.1:8080/Northwind --collection Products --limit 5
  rookery document get http://127.0.0.1:8080/Northwind products/1-A > product.json
  rookery document put http://127.0.0.1:8080/Northwind products/1-A product.json
  echo '{"Name": "Ada"}' | rookery document put http://127.0.0.1:8080/Northwind users/ada - --collection Users
  rookery document patch http://127.0.0.1:8080/Northwind users/ada 'this.City = args.city' -p city=London
  rookery document delete http://127.0.0.1:8080/Northwind users/ada
  rookery document patch-by-query http://127.0.0.1:8080/Northwind 'from Products update { this.PricePerUnit *= 1.1 }' --yes
  rookery document delete-by-query http://127.0.0.1:8080/Northwind 'from Orders where Freight < 1' --yes`,
	}
	cmd.AddCommand(
		newDocumentListCommand(),
		newDocumentPutCommand(),
		newDocumentPatchCommand(),
		newPatchByQueryCommand(),
		newDeleteByQueryCommand(),
		cli.Requires(access.ReadDatabase, "POST /databases/{db}/docs",
			cli.DatabaseCommand("get URL/DATABASE ID…", "Print documents as JSON", cli.NonEmptyArgs(2, cli.UnlimitedArgs), getDocuments)),
		cli.Requires(access.WriteDatabase, "POST /databases/{db}/bulk_docs",
			cli.DatabaseCommand("delete URL/DATABASE ID…", "Delete documents, all or none",
				cli.NonEmptyArgs(2, cli.UnlimitedArgs), deleteDocuments)),
		newAttachmentCommand(),
		newCounterCommand(),
		newTimeSeriesCommand(),
		newConflictCommand(),
	)
	return cmd
}

// metadata is the @metadata property of a document or a revision.
type metadata struct {
	ID           string `json:"@id"`
	Collection   string `json:"@collection"`
	ChangeVector string `json:"@change-vector"`
	LastModified string `json:"@last-modified"`
	Flags        string `json:"@flags"`
	Attachments  []struct {
		Name, ContentType string
		Size              int64
		Hash              string
	} `json:"@attachments"`
}

// metadataEnvelope decodes only the metadata of a document.
type metadataEnvelope struct {
	Metadata metadata `json:"@metadata"`
}

// loadDocuments returns one document for each ID. It returns an error if any of them does not
// exist.
func loadDocuments(cmd *cobra.Command, db cli.Remote, ids []string, params url.Values) ([]json.RawMessage, error) {
	var resp struct{ Results []json.RawMessage }
	if err := db.SendJSON(cmd.Context(), http.MethodPost, "/docs", params, map[string]any{"Ids": ids}, &resp); err != nil {
		return nil, cli.ReplaceNotFound(err, "document %q does not exist", ids[0])
	}
	for i, id := range ids {
		if i >= len(resp.Results) || string(resp.Results[i]) == "null" {
			return nil, fmt.Errorf("document %q does not exist", id)
		}
	}
	return resp.Results, nil
}

// loadMetadata returns the metadata of a document. Commands also use it as an existence check,
// because many routes return an empty result for a misspelled ID.
func loadMetadata(cmd *cobra.Command, db cli.Remote, id string) (metadata, error) {
	var envelope metadataEnvelope
	docs, err := loadDocuments(cmd, db, []string{id}, cli.Params("metadataOnly", "true"))
	if err == nil {
		err = json.Unmarshal(docs[0], &envelope)
	}
	return envelope.Metadata, err
}

func getDocuments(cmd *cobra.Command, db cli.Remote, ids []string) error {
	docs, err := loadDocuments(cmd, db, ids, nil)
	for i := 0; err == nil && i < len(docs); i++ {
		err = cli.PrintJSON(cmd, docs[i])
	}
	return err
}

// deleteDocuments deletes the documents in one transaction. It first checks that all of them exist,
// because the server does not treat the deletion of a missing document as an error.
func deleteDocuments(cmd *cobra.Command, db cli.Remote, ids []string) error {
	if _, err := loadDocuments(cmd, db, ids, cli.Params("metadataOnly", "true")); err != nil {
		return fmt.Errorf("nothing was deleted: %w", err)
	}
	commands := make([]cli.Object, len(ids))
	for i, id := range ids {
		commands[i] = cli.Object{"Type": "DELETE", "Id": id}
	}
	err := db.SendJSON(cmd.Context(), http.MethodPost, "/bulk_docs", nil, cli.Object{"Commands": commands}, nil)
	for _, id := range ids {
		err = cli.PrintIfOK(cmd, err, "Document %q deleted.", id)
	}
	return err
}

// newDocumentListCommand returns "document list", which uses one of two routes. The route for
// --collection returns the ID, collection, modification time and change vector as top-level
// properties of each result. The other route returns them in the result's @metadata. The command
// decodes both forms and takes the one that is not empty.
func newDocumentListCommand() *cobra.Command {
	var collection, prefix string
	cmd := cli.DatabaseCommand("list URL/DATABASE", "List the IDs of documents, the last modified first", cobra.ExactArgs(1),
		func(cmd *cobra.Command, db cli.Remote, _ []string) error {
			type row struct{ ID, Collection, LastModified, ChangeVector string }
			var resp struct {
				Results []struct {
					row
					metadataEnvelope
				}
			}
			path, params := "/docs", cli.Params("startsWith", prefix, "metadataOnly", "true", "pageSize", cli.PageSize(cmd))
			if collection != "" {
				path, params = "/studio/collections/preview", cli.Params("collection", collection, "column", "@id",
					"pageSize", cli.PageSize(cmd))
			}
			if err := db.Get(cmd.Context(), path, params, &resp); err != nil {
				return err
			}
			rows := make([]row, len(resp.Results))
			for i, r := range resp.Results {
				rows[i] = cmp.Or(r.row, row{r.Metadata.ID, r.Metadata.Collection, r.Metadata.LastModified, r.Metadata.ChangeVector})
			}
			return cli.ShowList(cmd, cli.ApplyLimit(cmd, rows, "No documents. 'rookery database collections' shows what the database has."))
		})
	cmd.Flags().StringVar(&collection, "collection", "", "only the documents of this collection")
	cmd.Flags().StringVar(&prefix, "prefix", "", "only IDs with this prefix, ordered by ID")
	cmd.MarkFlagsMutuallyExclusive("collection", "prefix")
	return cli.Requires(access.ReadDatabase, "GET /databases/{db}/docs",
		cli.WithLongHelp(cli.WithLimit(cmd), `To see the fields of documents, and to filter and sort them, use "rookery query".`))
}

func newDocumentPutCommand() *cobra.Command {
	var collection, ifMatch string
	var mustBeNew bool
	cmd := cli.DatabaseCommand("put URL/DATABASE ID FILE", "Create or replace a document", cli.NonEmptyArgs(3, 3),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			doc, err := cli.ReadJSON(cmd, args[1])
			if err != nil {
				return err
			}
			if doc, err = setCollection(doc, collection); err != nil {
				return err
			}
			var expectedChangeVector *string
			if mustBeNew || cmd.Flags().Changed("if-match") {
				expectedChangeVector = &ifMatch // An empty change vector requires that the document does not exist.
			}
			id, err := storeDocument(cmd, db, args[0], doc, expectedChangeVector)
			return cli.PrintIfOK(cmd, err, "Document %q saved.", id)
		})
	cmd.Flags().StringVar(&collection, "collection", "", "collection of the document, if FILE has none in @metadata")
	cmd.Flags().StringVar(&ifMatch, "if-match", "", "fail unless the document has this `change-vector`")
	cmd.Flags().BoolVar(&mustBeNew, "new", false, "fail if the document exists")
	cmd.MarkFlagsMutuallyExclusive("if-match", "new")
	return cli.Requires(access.WriteDatabase, "POST /databases/{db}/bulk_docs",
		cli.WithLongHelp(cmd, `FILE contains one JSON object, such as the output of "rookery document get". Use "-" for standard input. The server completes an
ID that ends with / or |. For many documents, use "rookery import".`))
}

// storeDocument saves a document, and returns its ID as completed by the server. If
// expectedChangeVector is not nil, the document must have that change vector, or must not exist if
// the change vector is empty.
func storeDocument(cmd *cobra.Command, db cli.Remote, id string, doc json.RawMessage, expectedChangeVector *string) (string, error) {
	var resp struct{ Results []metadata }
	put := cli.Object{"Type": "PUT", "Id": id, "ChangeVector": expectedChangeVector, "Document": doc}
	if err := db.SendJSON(cmd.Context(), http.MethodPost, "/bulk_docs", nil, cli.Object{"Commands": []cli.Object{put}},
		&resp); err != nil || len(resp.Results) == 0 {
		return id, err
	}
	return resp.Results[0].ID, nil
}

// setCollection returns doc with collection in its metadata, which becomes the last property. It
// returns doc unchanged if collection is empty, and a usage error if doc names a different
// collection.
//
// setCollection preserves the order of the other fields and the exact text of their numbers. It
// gets the order from cli.ParseRow, and skips the column for the document ID that ParseRow adds.
func setCollection(doc json.RawMessage, collection string) (json.RawMessage, error) {
	if collection == "" {
		return doc, nil
	}
	var properties map[string]json.RawMessage
	meta := cli.Object{}
	if err := json.Unmarshal(doc, &properties); err != nil {
		return nil, err
	}
	if text := properties["@metadata"]; text != nil && string(text) != "null" && json.Unmarshal(text, &meta) != nil {
		return nil, cli.Usagef("@metadata must be an object")
	}
	if existing, _ := meta["@collection"].(string); existing != "" && !strings.EqualFold(existing, collection) {
		return nil, cli.Usagef("the file has the collection %q, not %q: leave out --collection, or change the file", existing, collection)
	}
	meta["@collection"] = collection
	fields, err := cli.ParseRow(doc)
	out := bytes.NewBufferString("{")
	for _, name := range fields.Names {
		if value, isField := properties[name]; isField {
			quoted, _ := json.Marshal(name)
			fmt.Fprintf(out, "%s:%s,", quoted, value)
		}
	}
	text, _ := json.Marshal(meta) // This cannot fail, because meta was decoded from JSON.
	fmt.Fprintf(out, `"@metadata":%s}`, text)
	return out.Bytes(), err
}
