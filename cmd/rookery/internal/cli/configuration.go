package cli

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// Object is a JSON object that a command edits in place, so that properties unknown to this program
// are preserved.
type Object map[string]any

// UnmarshalJSON decodes numbers as json.Number, so that they keep their exact text.
func (o *Object) UnmarshalJSON(text []byte) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode((*map[string]any)(o))
}

// findKey returns the key of o that equals name ignoring case, or name if there is none.
func (o Object) findKey(name string) string {
	for key := range o {
		if strings.EqualFold(key, name) {
			return key
		}
	}
	return name
}

// Child returns the object in the property with the given name, ignoring case. It adds an empty
// object if there is none.
func (o Object) Child(name string) Object {
	name = o.findKey(name)
	inner, _ := o[name].(map[string]any)
	if inner == nil {
		inner = map[string]any{}
		o[name] = inner
	}
	return inner
}

// Remove deletes the property with the given name, ignoring case, and reports whether it existed.
func (o Object) Remove(name string) bool {
	name = o.findKey(name)
	_, existed := o[name]
	delete(o, name)
	return existed
}

// Configuration describes a part of a database's configuration, such as expiration, that one
// command both shows and changes. Verb is the name of that command, and Short is its short help.
type Configuration struct {
	Verb, Short string
	// Path is the route of the configuration: GET Path reads it, and POST "/admin"+Path replaces
	// it.
	Path    string
	Default Object // the configuration in effect if the database has none
	// Change applies the flags of cmd to the given Object, which holds the current configuration.
	// It is called only if the user gave a flag other than --output.
	Change func(cmd *cobra.Command, c Object) error

	// Read and Write load and store the configuration if Path is empty.
	Read  func(cmd *cobra.Command, db Remote) (Object, error)
	Write func(cmd *cobra.Command, db Remote, c Object) error
}

// Command returns the command for c, with extraHelp appended to its long help. The caller adds the
// flags that c.Change reads.
func (c Configuration) Command(extraHelp string) *cobra.Command {
	if c.Path != "" {
		c.Read = func(cmd *cobra.Command, db Remote) (current Object, err error) {
			err = db.Get(cmd.Context(), c.Path, nil, &current)
			return current, err
		}
		c.Write = func(cmd *cobra.Command, db Remote, changed Object) error {
			return db.SendJSON(cmd.Context(), http.MethodPost, "/admin"+c.Path, nil, changed, nil)
		}
	}
	cmd := WithOutput(DatabaseCommand(c.Verb+" URL/DATABASE", c.Short, cobra.ExactArgs(1), c.run))
	return WithLongHelp(cmd, "Without flags, the command shows the configuration. Flags change only what they name.\n"+extraHelp)
}

func (c Configuration) run(cmd *cobra.Command, db Remote, _ []string) error {
	current, err := c.Read(cmd, db)
	if err != nil {
		return err
	}
	if current == nil {
		current = c.Default
	}
	hasChangeFlags := false
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { hasChangeFlags = hasChangeFlags || f.Changed && f.Name != "output" })
	if hasChangeFlags {
		if err := c.Change(cmd, current); err != nil {
			return err
		}
		if err := c.Write(cmd, db, current); err != nil {
			return err
		}
		Notef(cmd, "Configuration saved.")
	}
	return ShowObject(cmd, current)
}

// WithEnableFlags adds the flags --enable and --disable to cmd.
func WithEnableFlags(cmd *cobra.Command, feature string) *cobra.Command {
	cmd.Flags().Bool("enable", false, "turn "+feature+" on")
	cmd.Flags().Bool("disable", false, "turn "+feature+" off")
	cmd.MarkFlagsMutuallyExclusive("enable", "disable")
	return cmd
}

// ApplyEnableFlags sets the property Disabled of config if a flag of [WithEnableFlags] was given. A
// flag that is set to false acts like the other flag: --enable=false disables.
func ApplyEnableFlags(cmd *cobra.Command, config Object) {
	for flag, disables := range map[string]bool{"enable": false, "disable": true} {
		if on, _ := cmd.Flags().GetBool(flag); cmd.Flags().Changed(flag) {
			config["Disabled"] = on == disables
		}
	}
}

// SetIfChanged sets config[name] to value if the user gave the named flag.
func SetIfChanged(cmd *cobra.Command, flag string, config Object, name string, value any) {
	if cmd.Flags().Changed(flag) {
		config[name] = value
	}
}

// NullIfZero returns nil for 0, which means no limit, and n otherwise.
func NullIfZero(n uint32) any {
	if n == 0 {
		return nil
	}
	return n
}
