package admin

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/base/jsondoc"
)

type definitionFile struct {
	File       string // with "/", below the folder
	Definition json.RawMessage
}

type definitionList struct{ Definitions []definitionFile }

// identity is the same for all files of one definition, whatever they are called.
func (f definitionFile) identity() string {
	var named struct{ Name string }
	_ = json.Unmarshal(f.Definition, &named) // a setting has no Name
	return strings.ToLower(path.Dir(f.File) + "/" + cmp.Or(named.Name, path.Base(f.File)))
}

// readDefinitionFiles reads the JSON files below a folder, but for hidden ones.
func readDefinitionFiles(folder string) ([]definitionFile, error) {
	if info, err := os.Stat(folder); err != nil {
		return nil, err
	} else if !info.IsDir() {
		return nil, cli.Usagef("%s is a file: name the folder that has indexes, etl and so on", folder)
	}
	files := []definitionFile{}
	err := fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		switch isHidden := err == nil && name != "." && strings.HasPrefix(entry.Name(), "."); {
		case isHidden && entry.IsDir():
			return fs.SkipDir
		case err != nil || isHidden || entry.IsDir() || !strings.EqualFold(path.Ext(name), ".json"):
			return err
		}
		text, err := os.ReadFile(filepath.Join(folder, name))
		if err == nil { // editors and shells of Windows write a byte order mark, and UTF-16
			text, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), text)
		}
		if err == nil {
			_, err = jsondoc.Parse(text)
		}
		if err != nil {
			return fmt.Errorf("read %s: %w", filepath.Join(folder, name), err)
		}
		files = append(files, definitionFile{File: name, Definition: text})
		return nil
	})
	return files, err
}

// exportDefinitions writes a definition to the file that has it already, so that files can be renamed.
func exportDefinitions(cmd *cobra.Command, at cli.Remote, args []string) error {
	folder := args[0]
	var got definitionList
	if err := at.Get(cmd.Context(), "/admin/definitions", nil, &got); err != nil {
		return err
	}
	before, err := readDefinitionFiles(folder)
	if errors.Is(err, fs.ErrNotExist) {
		err = os.MkdirAll(folder, 0o777)
	}
	if err != nil {
		return err
	}
	root, err := os.OpenRoot(folder) // no path that a server sends leads out of it
	if err != nil {
		return err
	}
	defer root.Close()
	places, taken, written := map[string]string{}, map[string]bool{}, map[string]bool{}
	for _, f := range before {
		places[f.identity()], taken[strings.ToLower(f.File)] = f.File, true
	}
	for _, f := range got.Definitions {
		name := places[f.identity()]
		for n := 1; name == ""; n++ {
			if name = f.File; n > 1 {
				name = fmt.Sprintf("%s-%d.json", strings.TrimSuffix(f.File, ".json"), n)
			}
			if taken[strings.ToLower(name)] { // by the file of another definition
				name = ""
			}
		}
		taken[strings.ToLower(name)], written[name] = true, true
		if err := writeDefinition(root, name, f.Definition); err != nil {
			return err
		}
	}
	prune, _ := cmd.Flags().GetBool("prune")
	for _, f := range before {
		switch {
		case written[f.File] || !isDefinitionsFolder(path.Dir(f.File)):
		case !prune:
			cli.Notef(cmd, "The database does not have %s; --prune deletes such files.", f.File)
		default:
			if err := root.Remove(f.File); err != nil {
				return err
			}
			cli.Notef(cmd, "Deleted %s.", f.File)
		}
	}
	return cli.PrintIfOK(cmd, nil, "Definitions exported to %s: %d.", folder, len(got.Definitions))
}

// isDefinitionsFolder keeps an export into the wrong folder from deleting other JSON files there.
func isDefinitionsFolder(name string) bool {
	return strings.Contains(" settings analyzers sorters indexes subscriptions backups etl queue-sinks replications hubs sinks ", " "+name+" ")
}

func writeDefinition(root *os.Root, name string, text json.RawMessage) error {
	doc, err := jsondoc.Parse(text) // undoes escapes such as \u003c, which nobody wants to read in a script
	if err != nil {
		return err
	}
	var indented bytes.Buffer
	if err := cmp.Or(json.Indent(&indented, doc.Text(), "", "  "), root.MkdirAll(path.Dir(name), 0o777)); err != nil {
		return err
	}
	return root.WriteFile(name, append(indented.Bytes(), '\n'), 0o666)
}
