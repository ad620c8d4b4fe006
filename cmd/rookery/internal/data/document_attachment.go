package data

import (
	"cmp"
	"fmt"
	"mime"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newAttachmentCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "attachment", Short: "List, download, upload and delete the attachments of a document",
		Example: `  rookery document attachment list http://127.0.0.1:8080/Northwind employees/1-A
  rookery document attachment get http://127.0.0.1:8080/Northwind employees/1-A photo.svg badge.svg
  rookery document attachment put http://127.0.0.1:8080/Northwind employees/2-A badge.svg
  rookery document attachment delete http://127.0.0.1:8080/Northwind employees/2-A badge.svg`,
	}
	cmd.AddCommand(
		cli.Requires(access.ReadDatabase, "POST /databases/{db}/docs",
			cli.WithOutput(cli.DatabaseCommand("list URL/DATABASE ID", "List the attachments of a document", cli.NonEmptyArgs(2, 2),
				func(cmd *cobra.Command, db cli.Remote, args []string) error {
					meta, err := loadMetadata(cmd, db, args[0])
					if err != nil {
						return err
					}
					return cli.ShowList(cmd, cli.NoteIfEmpty(cmd, meta.Attachments,
						"No attachments. Add one with rookery document attachment put."))
				}))),
		cli.Requires(access.ReadDatabase, "GET /databases/{db}/attachments",
			cli.DatabaseCommand("get URL/DATABASE ID NAME [FILE]", "Write an attachment to a file or to standard output",
				cli.NonEmptyArgs(3, 4), getAttachment)),
		newAttachmentPutCommand(),
		cli.Requires(access.WriteDatabase, "DELETE /databases/{db}/attachments",
			cli.DatabaseCommand("delete URL/DATABASE ID NAME", "Delete an attachment", cli.NonEmptyArgs(3, 3),
				func(cmd *cobra.Command, db cli.Remote, args []string) error {
					if err := requireAttachment(cmd, db, args[0], args[1]); err != nil {
						return err
					}
					return cli.PrintIfOK(cmd,
						db.SendJSON(cmd.Context(), http.MethodDelete, "/attachments", cli.Params("id", args[0], "name", args[1]), nil, nil),
						"Attachment %q deleted.", args[1])
				})),
	)
	return cmd
}

// requireAttachment returns an error unless the document exists and has an attachment with this
// name, ignoring case. The error suggests a similar name if there is one.
func requireAttachment(cmd *cobra.Command, db cli.Remote, id, name string) error {
	meta, err := loadMetadata(cmd, db, id)
	if err != nil {
		return err
	}
	var names []string
	for _, a := range meta.Attachments {
		if names = append(names, a.Name); strings.EqualFold(a.Name, name) {
			return nil
		}
	}
	return fmt.Errorf("document %q has no attachment %q%s", id, name, cli.DidYouMean(name, names))
}

// getAttachment runs "attachment get". args holds ID, NAME and optionally FILE, which defaults to
// "-", standard output.
func getAttachment(cmd *cobra.Command, db cli.Remote, args []string) error {
	if err := requireAttachment(cmd, db, args[0], args[1]); err != nil {
		return err
	}
	resp, err := db.Send(cmd.Context(), http.MethodGet, "/attachments", cli.Params("id", args[0], "name", args[1]), nil, "")
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	_, err = cli.SaveFile(cmd, append(args[2:], "-")[0], resp.Body)
	return err
}

func newAttachmentPutCommand() *cobra.Command {
	var name, contentType string
	cmd := cli.DatabaseCommand("put URL/DATABASE ID FILE", "Save a file as an attachment of a document", cli.NonEmptyArgs(3, 3),
		func(cmd *cobra.Command, db cli.Remote, args []string) error {
			content := cmd.InOrStdin()
			if args[1] != "-" {
				file, err := os.Open(args[1])
				if err != nil {
					return err
				}
				defer file.Close()
				content, name = file, cmp.Or(name, filepath.Base(args[1]))
			} else if name == "" {
				return cli.Usagef("an attachment from standard input needs --name")
			}
			params := cli.Params("id", args[0], "name", name, "contentType", cmp.Or(contentType, mime.TypeByExtension(filepath.Ext(name))))
			var saved struct{ Size int64 }
			err := db.Upload(cmd.Context(), http.MethodPut, "/attachments", params,
				cli.Content{Reader: content, Type: "application/octet-stream"}, &saved)
			return cli.PrintIfOK(cmd, err, "Attachment %q saved (%s).", name, cli.FormatSize(saved.Size))
		})
	cmd.Flags().StringVar(&name, "name", "", "name of the attachment (default: the name of FILE); required for standard input, \"-\"")
	cmd.Flags().StringVar(&contentType, "content-type", "", "content type (default: by the extension of the name)")
	return cli.Requires(access.WriteDatabase, "PUT /databases/{db}/attachments", cmd)
}
