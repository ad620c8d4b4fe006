package main

import (
	"cmp"
	"fmt"
	"mime"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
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
		withOutput(onDatabase("list URL/DATABASE ID", "List the attachments of a document", named(2, 2), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
			head, err := db.head(cmd, args[0])
			if err != nil {
				return err
			}
			return showAll(cmd, noteIfEmpty(cmd, head.Attachments, "No attachments. Add one with rookery document attachment put."))
		})),
		onDatabase("get URL/DATABASE ID NAME [FILE]", "Write an attachment to a file or to standard output", named(3, 4), getAttachment),
		newAttachmentPutCommand(),
		onDatabase("delete URL/DATABASE ID NAME", "Delete an attachment", named(3, 3), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
			if err := db.needAttachment(cmd, args[0], args[1]); err != nil {
				return err
			}
			return said(cmd, db.exchange(cmd.Context(), http.MethodDelete, "/attachments", given("id", args[0], "name", args[1]), nil, nil), "Attachment %q deleted.", args[1])
		}),
	)
	return cmd
}

func (d remoteDatabase) needAttachment(cmd *cobra.Command, id, name string) error {
	head, err := d.head(cmd, id)
	if err != nil {
		return err
	}
	var names []string
	for _, a := range head.Attachments {
		if names = append(names, a.Name); strings.EqualFold(a.Name, name) {
			return nil
		}
	}
	return fmt.Errorf("document %q has no attachment %q%s", id, name, didYouMean(name, names))
}

func getAttachment(cmd *cobra.Command, db remoteDatabase, args []string) error {
	if err := db.needAttachment(cmd, args[0], args[1]); err != nil {
		return err
	}
	resp, err := db.send(cmd.Context(), http.MethodGet, "/attachments", given("id", args[0], "name", args[1]), nil, "")
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	_, err = saveFile(cmd, append(args[2:], "-")[0], resp.Body)
	return err
}

func newAttachmentPutCommand() *cobra.Command {
	var name, contentType string
	cmd := onDatabase("put URL/DATABASE ID FILE", "Save a file as an attachment of a document", named(3, 3), func(cmd *cobra.Command, db remoteDatabase, args []string) error {
		content := cmd.InOrStdin()
		if args[1] != "-" {
			file, err := os.Open(args[1])
			if err != nil {
				return err
			}
			defer file.Close()
			content, name = file, cmp.Or(name, filepath.Base(args[1]))
		} else if name == "" {
			return usagef("an attachment from standard input needs --name")
		}
		params := given("id", args[0], "name", name, "contentType", cmp.Or(contentType, mime.TypeByExtension(filepath.Ext(name))))
		var saved struct{ Size int64 }
		err := db.upload(cmd.Context(), http.MethodPut, "/attachments", params, content, "application/octet-stream", &saved)
		return said(cmd, err, "Attachment %q saved (%s).", name, sizeText(saved.Size))
	})
	cmd.Flags().StringVar(&name, "name", "", "name of the attachment (default: that of FILE); required for standard input, \"-\"")
	cmd.Flags().StringVar(&contentType, "content-type", "", "content type (default: by the extension of the name)")
	return cmd
}
