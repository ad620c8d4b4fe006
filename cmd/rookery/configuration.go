package main

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// object is a JSON object that is changed in parts: what this program does not know of it stays.
type object map[string]any

// UnmarshalJSON keeps numbers as they are written.
func (o *object) UnmarshalJSON(text []byte) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode((*map[string]any)(o))
}

// keyLike returns the key that is name in any case, or else name.
func (o object) keyLike(name string) string {
	for key := range o {
		if strings.EqualFold(key, name) {
			return key
		}
	}
	return name
}

// child returns the object under name, which it adds if there is none.
func (o object) child(name string) object {
	name = o.keyLike(name)
	inner, _ := o[name].(map[string]any)
	if inner == nil {
		inner = map[string]any{}
		o[name] = inner
	}
	return inner
}

// remove deletes name in any case, and tells whether it was there.
func (o object) remove(name string) bool {
	name = o.keyLike(name)
	_, had := o[name]
	delete(o, name)
	return had
}

// configuration is a part of a database's record that one command shows, and changes by its flags.
type configuration struct {
	verb, short string
	path        string // GET path reads it, and POST /admin + path replaces it
	none        object // what holds while there is none
	change      func(cmd *cobra.Command, c object) error

	read  func(cmd *cobra.Command, db remoteDatabase) (object, error) // these two instead of path
	write func(cmd *cobra.Command, db remoteDatabase, c object) error
}

func (c configuration) command(more string) *cobra.Command {
	if c.path != "" {
		c.read = func(cmd *cobra.Command, db remoteDatabase) (got object, err error) {
			err = db.get(cmd.Context(), c.path, nil, &got)
			return got, err
		}
		c.write = func(cmd *cobra.Command, db remoteDatabase, changed object) error {
			return db.exchange(cmd.Context(), http.MethodPost, "/admin"+c.path, nil, changed, nil)
		}
	}
	cmd := withOutput(onDatabase(c.verb+" URL/DATABASE", c.short, cobra.ExactArgs(1), c.run))
	return explained(cmd, "Without flags, the command shows the configuration. Flags change only what they name.\n"+more)
}

func (c configuration) run(cmd *cobra.Command, db remoteDatabase, _ []string) error {
	now, err := c.read(cmd, db)
	if err != nil {
		return err
	}
	if now == nil {
		now = c.none
	}
	changes := false
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) { changes = changes || f.Changed && f.Name != "output" })
	if changes {
		if err := c.change(cmd, now); err != nil {
			return err
		}
		if err := c.write(cmd, db, now); err != nil {
			return err
		}
		note(cmd, "Configuration saved.")
	}
	return showObject(cmd, now)
}

// withSwitch gives a command the flags --enable and --disable.
func withSwitch(cmd *cobra.Command, what string) *cobra.Command {
	cmd.Flags().Bool("enable", false, "turn "+what+" on")
	cmd.Flags().Bool("disable", false, "turn "+what+" off")
	cmd.MarkFlagsMutuallyExclusive("enable", "disable")
	return cmd
}

// applySwitch sets the property Disabled as the flags of withSwitch say.
func applySwitch(cmd *cobra.Command, c object) {
	for flag, disables := range map[string]bool{"enable": false, "disable": true} {
		if on, _ := cmd.Flags().GetBool(flag); cmd.Flags().Changed(flag) {
			c["Disabled"] = on == disables
		}
	}
}

// setIfGiven sets a property if its flag was given.
func setIfGiven(cmd *cobra.Command, flag string, c object, name string, value any) {
	if cmd.Flags().Changed(flag) {
		c[name] = value
	}
}

// orNull returns nil for 0, which means no limit.
func orNull(n uint32) any {
	if n == 0 {
		return nil
	}
	return n
}

// newExpiryCommand returns the command for expiration or refresh, which differ in their names only.
func newExpiryCommand(name, short, frequency string) *cobra.Command {
	var every days
	var most uint32
	cmd := configuration{verb: name, short: short, path: "/" + name + "/config", none: object{"Disabled": true}, change: func(cmd *cobra.Command, c object) error {
		if cmd.Flags().Changed("every") && (every == 0 || time.Duration(every)%time.Second != 0) {
			return usagef("--every takes whole seconds, from 1s")
		}
		applySwitch(cmd, c)
		setIfGiven(cmd, "every", c, frequency, int64(time.Duration(every)/time.Second))
		setIfGiven(cmd, "max-documents", c, "MaxItemsToProcess", orNull(most))
		return nil
	}}.command("The time is in the metadata of each document.")
	cmd.Flags().Var(&every, "every", "time between two runs (default 1m)")
	cmd.Flags().Uint32Var(&most, "max-documents", 0, "maximum `number` of documents per run; 0 for no limit")
	cmd.Example = "  rookery database " + name + " http://127.0.0.1:8080/Northwind --enable --every 5m\n  rookery database " + name + " http://127.0.0.1:8080/Northwind"
	return withSwitch(cmd, name)
}

func newCompressionCommand() *cobra.Command {
	var collections []string
	var all, revisions bool
	cmd := configuration{
		verb: "compression", short: "Show or set which documents are compressed", path: "/documents-compression/config",
		none: object{"Collections": []string{}, "CompressAllCollections": false, "CompressRevisions": true},
		change: func(cmd *cobra.Command, c object) error {
			setIfGiven(cmd, "collections", c, "Collections", collections)
			setIfGiven(cmd, "all", c, "CompressAllCollections", all)
			setIfGiven(cmd, "revisions", c, "CompressRevisions", revisions)
			return nil
		},
	}.command("Existing documents are compressed when they are saved again.")
	cmd.Flags().StringSliceVar(&collections, "collections", nil, "`names` of the collections to compress, comma-separated; \"\" for none")
	cmd.Flags().BoolVar(&all, "all", false, "compress all collections; --all=false turns it off")
	cmd.Flags().BoolVar(&revisions, "revisions", false, "compress revisions; --revisions=false turns it off")
	cmd.Example = "  rookery database compression http://127.0.0.1:8080/Northwind --collections Orders,Companies"
	return cmd
}

func newConflictSolverCommand() *cobra.Command {
	var latest bool
	var scripts, removed []string
	cmd := configuration{
		verb: "conflict-resolution", short: "Show or set how conflicts between replicas are resolved", none: object{"ResolveToLatest": true},
		read: func(cmd *cobra.Command, db remoteDatabase) (object, error) {
			var record struct{ ConflictSolverConfig object }
			err := db.get(cmd.Context(), "/admin/record", nil, &record)
			return record.ConflictSolverConfig, err
		},
		write: func(cmd *cobra.Command, db remoteDatabase, c object) error {
			return db.node().exchange(cmd.Context(), http.MethodPost, "/admin/replication/conflicts/solver", given("name", db.name), c, nil)
		},
		change: func(cmd *cobra.Command, c object) error {
			setIfGiven(cmd, "latest", c, "ResolveToLatest", latest)
			for _, collection := range removed {
				if !c.child("ResolveByCollection").remove(collection) {
					return usagef("collection %q has no script", collection)
				}
			}
			for _, text := range scripts {
				collection, script, _ := strings.Cut(text, "=")
				if collection == "" || script == "" {
					return usagef("--script takes COLLECTION=SCRIPT or COLLECTION=@FILE")
				}
				script, err := readScript(cmd, script)
				if err != nil {
					return err
				}
				c.child("ResolveByCollection").child(collection)["Script"] = script
			}
			return nil
		},
	}.command(`The script of a collection runs first. Conflicts that nothing resolves stay: see "rookery document conflict".`)
	cmd.Flags().BoolVar(&latest, "latest", false, "let the latest version win; --latest=false keeps the conflict")
	cmd.Flags().StringArrayVar(&scripts, "script", nil, "`COLLECTION=SCRIPT` merges the versions in docs; @FILE reads the script from a file; can be repeated")
	cmd.Flags().StringArrayVar(&removed, "remove-script", nil, "remove the script of this `collection`; can be repeated")
	cmd.SuggestFor = []string{"conflicts"}
	cmd.Example = `  rookery database conflict-resolution http://127.0.0.1:8080/Northwind --latest=false
  rookery database conflict-resolution http://127.0.0.1:8080/Northwind --script 'Carts=return { Items: docs.flatMap(d => d.Items) }'`
	return cmd
}
