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
	File       string // slash-separated path, relative to the folder
	Definition json.RawMessage
}

type definitionList struct{ Definitions []definitionFile }

// identity returns a key that identifies the definition in f, even if its file was renamed.
func (f definitionFile) identity() string {
	var named struct{ Name string }
	// A definition without a Name, such as a setting, is identified by its file name.
	_ = json.Unmarshal(f.Definition, &named)
	return strings.ToLower(path.Dir(f.File) + "/" + cmp.Or(named.Name, path.Base(f.File)))
}

// readDefinitionFiles reads all JSON files under folder, skipping hidden files and directories.
func readDefinitionFiles(folder string) ([]definitionFile, error) {
	if info, err := os.Stat(folder); err != nil {
		return nil, err
	} else if !info.IsDir() {
		return nil, cli.Usagef("%s is a file: name the folder that contains indexes, etl and so on", folder)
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
		if err == nil { // Windows editors and shells write a byte order mark, and may use UTF-16.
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

// exportDefinitions writes the definitions of a database to a folder. A definition that already has
// a file is written to that file, so that users can rename files. A new definition gets the file
// name that the server suggests, with a suffix such as "-2" if that name is taken.
func exportDefinitions(cmd *cobra.Command, db cli.Remote, args []string) error {
	folder := args[0]
	var resp definitionList
	if err := db.Get(cmd.Context(), "/admin/definitions", nil, &resp); err != nil {
		return err
	}
	existing, err := readDefinitionFiles(folder)
	if errors.Is(err, fs.ErrNotExist) {
		err = os.MkdirAll(folder, 0o777)
	}
	if err != nil {
		return err
	}
	root, err := os.OpenRoot(folder) // The root prevents a path sent by the server from escaping the folder.
	if err != nil {
		return err
	}
	defer root.Close()
	pathByIdentity, takenLowerPaths, writtenPaths := map[string]string{}, map[string]bool{}, map[string]bool{}
	previous := map[string]json.RawMessage{}
	for _, f := range existing {
		previous[f.File] = f.Definition
		pathByIdentity[f.identity()], takenLowerPaths[strings.ToLower(f.File)] = f.File, true
	}
	for _, f := range resp.Definitions {
		name := pathByIdentity[f.identity()]
		for n := 1; name == ""; n++ {
			if name = f.File; n > 1 {
				name = fmt.Sprintf("%s-%d.json", strings.TrimSuffix(f.File, ".json"), n)
			}
			if takenLowerPaths[strings.ToLower(name)] { // The file of another definition has this name.
				name = ""
			}
		}
		takenLowerPaths[strings.ToLower(name)], writtenPaths[name] = true, true
		if err := writeDefinition(root, name, keepSchema(f.Definition, previous[name])); err != nil {
			return err
		}
	}
	prune, _ := cmd.Flags().GetBool("prune")
	for _, f := range existing {
		switch {
		case writtenPaths[f.File] || !isDefinitionsFolder(path.Dir(f.File)):
		case !prune:
			cli.Notef(cmd, "The database does not have %s; --prune deletes such files.", f.File)
		default:
			if err := root.Remove(f.File); err != nil {
				return err
			}
			cli.Notef(cmd, "Deleted %s.", f.File)
		}
	}
	return cli.PrintIfOK(cmd, nil, "Definitions exported to %s: %d.", folder, len(resp.Definitions))
}

// keepSchema returns definition with the property $schema of the file that it replaces, if any.
func keepSchema(definition, previous json.RawMessage) json.RawMessage {
	var properties map[string]json.RawMessage
	rest, isObject := bytes.CutPrefix(definition, []byte("{"))
	if !isObject || json.Unmarshal(previous, &properties) != nil || properties["$schema"] == nil {
		return definition
	}
	separator := ","
	if bytes.HasPrefix(rest, []byte("}")) {
		separator = ""
	}
	return fmt.Appendf(nil, `{"$schema":%s%s%s`, properties["$schema"], separator, rest)
}

// isDefinitionsFolder reports whether name is a subfolder that an export writes to. Pruning is
// limited to these subfolders, so that an export into the wrong folder does not delete unrelated
// JSON files.
func isDefinitionsFolder(name string) bool {
	return strings.Contains(" settings analyzers sorters indexes subscriptions backups etl queue-sinks replications hubs sinks ",
		" "+name+" ")
}

func writeDefinition(root *os.Root, name string, text json.RawMessage) error {
	doc, err := jsondoc.Parse(text) // Parsing removes escapes such as \u003c, which make scripts hard to read.
	if err != nil {
		return err
	}
	var indented bytes.Buffer
	if err := cmp.Or(json.Indent(&indented, doc.Text(), "", "  "), root.MkdirAll(path.Dir(name), 0o777)); err != nil {
		return err
	}
	return root.WriteFile(name, append(indented.Bytes(), '\n'), 0o666)
}
