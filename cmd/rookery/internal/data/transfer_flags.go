package data

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"
)

func (f *transferFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.types, "types", "", "item types to include, comma-separated, e.g. Documents,Attachments")
	cmd.Flags().StringArrayVar(&f.collections, "only", nil, "include only this `collection`; can be repeated")
	cmd.Flags().StringVar(&f.transform, "transform", "",
		"JavaScript that transforms each document (this); throw 'skip' skips it; @FILE reads the script from a file")
	cmd.Flags().StringVar(&f.format, "format", "", "dump, lines or csv")
}

// transferFlags holds the flags that export and import share.
type transferFlags struct {
	types       string
	collections []string
	transform   string
	format      string
}

// options returns the JSON options object that the export and import routes take. It covers all of
// the flags except --format, which is sent as a query parameter.
func (f *transferFlags) options() ([]byte, error) {
	o := map[string]any{}
	if f.types != "" {
		o["OperateOnTypes"] = f.types
	}
	if len(f.collections) > 0 {
		o["Collections"] = f.collections
	}
	if name, isFile := strings.CutPrefix(f.transform, "@"); isFile {
		script, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("read the script: %w", err)
		}
		o["TransformScript"] = string(script)
	} else if f.transform != "" {
		o["TransformScript"] = f.transform
	}
	return json.Marshal(o)
}
