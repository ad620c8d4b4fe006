package offline

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/launch"
	"github.com/rookerydb/rookery/internal/base/vfs"
	"github.com/rookerydb/rookery/internal/server"
	"github.com/rookerydb/rookery/internal/server/config"
	"github.com/rookerydb/rookery/internal/server/security/keyring"
)

// keyTextBytesMax bounds how much is read where a key is expected. A key is much shorter, so an
// input that is cut off at this limit is still rejected.
const keyTextBytesMax = 1024

const keySettingsHelp = `
The data directory and the master key come from the settings, as for serve: --DataDir=DIR, --config-path FILE or the environment.
Stop the server first.`

func newKeyCommand() *cobra.Command {
	key := &cobra.Command{
		Use:   "key",
		Short: "Manage encryption keys of databases and the master key",
		Example: `  rookery key generate > vault.key
  rookery key store Vault --DataDir=./data < vault.key
  rookery key print Vault --yes-show --DataDir=./data
  rookery key rotate --DataDir=./data`,
	}
	key.AddCommand(
		newKeyGenerateCommand(),
		newKeyPrintCommand(),
		newKeyStoreCommand(),
		newKeyRotateCommand(),
	)
	return key
}

func newKeyGenerateCommand() *cobra.Command {
	return cli.UsesNoData(&cobra.Command{
		Use:   "generate",
		Short: "Print a new random key without storing it",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			var key [cli.KeyBytes]byte
			_, _ = rand.Read(key[:]) // rand.Read never returns an error; it crashes the process instead.
			return printKey(cmd.OutOrStdout(), &key)
		},
	})
}

func newKeyPrintCommand() *cobra.Command {
	return cli.UsesFiles(newKeyringCommand(keyringCommandSpec{
		use:   "print DATABASE --yes-show [--Key=Value]…",
		short: "Print a database's encryption key as base64",
		long: `Print the encryption key of a database as base64. Anyone with this key can read the database files, so you must confirm
with --yes-show. To pass the key to salvage:
  rookery key print Shop --yes-show --DataDir=DIR | rookery salvage --key-file - DIR OUT`,
		flagTakesValue: map[string]bool{"--yes-show": false},
		argCount:       1,
		run: func(cmd *cobra.Command, k *keyring.Keyring, invocation keyringInvocation) error {
			if !invocation.has("--yes-show") {
				return cli.Usagef("this prints the key in plain text: add --yes-show to confirm")
			}
			sealed, err := k.Load(cmd.Context(), server.KeyringDatabase(invocation.config, invocation.args[0]))
			if err != nil {
				return err
			}
			defer sealed.Destroy()
			defer sealed.Close()
			return printKey(cmd.OutOrStdout(), sealed.Open())
		},
	}))
}

func newKeyStoreCommand() *cobra.Command {
	return cli.UsesFiles(newKeyringCommand(keyringCommandSpec{
		use:   "store DATABASE [--replace] [--Key=Value]…",
		short: "Store an encryption key for a new database",
		long: `Store an encryption key from standard input (32 bytes, or 44 characters of base64) for a new encrypted database, or for a
database whose key file is lost. An existing key is only replaced with --replace. Data that was encrypted with the replaced
key can no longer be read.`,
		flagTakesValue: map[string]bool{"--replace": false},
		argCount:       1,
		run: func(cmd *cobra.Command, k *keyring.Keyring, invocation keyringInvocation) error {
			var key [cli.KeyBytes]byte
			defer clear(key[:])
			if err := readKey(cmd.InOrStdin(), &key, "standard input"); err != nil {
				return err
			}
			store := k.Store
			if invocation.has("--replace") {
				store = k.Replace
			}
			return store(cmd.Context(), server.KeyringDatabase(invocation.config, invocation.args[0]), &key)
		},
	}))
}

func newKeyRotateCommand() *cobra.Command {
	return cli.UsesFiles(newKeyringCommand(keyringCommandSpec{
		use:   "rotate [--to FILE | --finish] [--Key=Value]…",
		short: "Replace the master key; database keys stay the same",
		long: `Replace the master key in its file with a new random key, and re-encrypt all database keys with it. You can interrupt the
command and run it again: the master key in the file always opens every database.

If a program or the environment provides the master key, rotate it in three steps:
  rookery key rotate --to FILE   database keys now accept the current master key and the one in FILE
  update the master key in your program or environment
  rookery key rotate --finish    database keys now accept only the new master key`,
		flagTakesValue: map[string]bool{"--to": true, "--finish": false},
		run: func(cmd *cobra.Command, k *keyring.Keyring, invocation keyringInvocation) error {
			return rotateMasterKey(cmd, k, invocation)
		},
	}))
}

// rotateMasterKey runs "key rotate". The key of each database is stored wrapped (encrypted) by the
// master key. Without flags, rotateMasterKey replaces the master key in its file and rewraps the
// database keys, in one step.
//
// A master key that comes from elsewhere takes two steps. With --to, each database key is also
// wrapped by the new master key, so that either master key unwraps it. With --finish, only the
// wrapping by the master key in the settings remains.
func rotateMasterKey(cmd *cobra.Command, k *keyring.Keyring, invocation keyringInvocation) error {
	out := cmd.ErrOrStderr()
	switch {
	case invocation.has("--to") && invocation.has("--finish"):
		return cli.Usagef("--to starts a rotation, --finish completes it: use only one of them")
	case invocation.has("--finish"):
		n, err := k.DropOtherMasterKeys(cmd.Context())
		if err == nil {
			fmt.Fprintf(out, "%d keys are now protected by the master key in the settings only\n", n)
		}
		return err
	case !invocation.has("--to"):
		return k.Rotate(cmd.Context())
	}
	var newMasterKey [cli.KeyBytes]byte
	defer clear(newMasterKey[:])
	file, err := os.Open(invocation.flags["--to"])
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	if err := readKey(file, &newMasterKey, fmt.Sprintf("file %q", file.Name())); err != nil {
		return err
	}
	n, err := k.AddMasterKey(cmd.Context(), &newMasterKey)
	if err == nil {
		fmt.Fprintf(out, "%d keys are protected by both master keys; update the master key in your settings, then run rookery key rotate --finish\n",
			n)
	}
	return err
}

// keyringCommandSpec describes a command that works on a keyring: the encryption keys of the
// databases in a data directory, and the master key that protects them.
type keyringCommandSpec struct {
	use, short, long string
	// flagTakesValue has an entry for each of the command's own flags, which is true if that flag
	// takes a value. All other flags are settings.
	flagTakesValue map[string]bool
	argCount       int // the required number of positional arguments
	run            func(cmd *cobra.Command, k *keyring.Keyring, c keyringInvocation) error
}

// keyringInvocation is the parsed command line of a keyring command: the settings in config, the
// values of the command's own flags by name (such as "--to") in flags, and the positional arguments
// in args.
type keyringInvocation struct {
	config config.Config
	flags  map[string]string
	args   []string
}

func (i keyringInvocation) has(flag string) bool {
	_, ok := i.flags[flag]
	return ok
}

// newKeyringCommand returns a command that parses its flags and settings, opens the keyring, and
// calls spec.run.
func newKeyringCommand(spec keyringCommandSpec) *cobra.Command {
	return &cobra.Command{
		Use: spec.use, Short: spec.short, Long: spec.long + "\n" + keySettingsHelp,
		DisableFlagParsing: true, // Settings are not flags: package config parses them.
		RunE: func(cmd *cobra.Command, args []string) error {
			if containsHelpFlag(args) {
				return cmd.Help()
			}
			invocation, err := parseKeyringInvocation(spec, args)
			if err != nil {
				return err
			}
			return withKeyring(invocation.config, func(k *keyring.Keyring) error { return spec.run(cmd, k, invocation) })
		},
	}
}

// parseKeyringInvocation separates the command's own flags and arguments in args from the rest,
// which it parses as settings. A setting must be one word, as in --DataDir=DIR, because a separate
// value would look like an argument; only -c and --config-path may be followed by their value.
func parseKeyringInvocation(spec keyringCommandSpec, args []string) (keyringInvocation, error) {
	invocation := keyringInvocation{flags: map[string]string{}}
	var settings []string
	for i := 0; i < len(args); i++ {
		name, value, hasValue := strings.Cut(args[i], "=")
		takesValue, isOwnFlag := spec.flagTakesValue[name]
		switch {
		case isOwnFlag && takesValue && !hasValue:
			if i++; i == len(args) {
				return invocation, cli.Usagef("%s needs a value", name)
			}
			invocation.flags[name] = args[i]
		case isOwnFlag:
			invocation.flags[name] = value
		case strings.HasPrefix(args[i], "-"):
			settings = append(settings, args[i])
			if (args[i] == "-c" || args[i] == "--config-path") && i+1 < len(args) {
				i++
				settings = append(settings, args[i])
			}
		default:
			invocation.args = append(invocation.args, args[i])
		}
	}
	var err error
	if invocation.config, _, err = config.Parse(settings, os.Environ(), os.ReadFile); err != nil {
		return invocation, launch.ExplainSettingError(err)
	}
	if len(invocation.args) != spec.argCount {
		return invocation, cli.Usagef("accepts %d arg(s), received %d: rookery key %s", spec.argCount, len(invocation.args), spec.use)
	}
	return invocation, nil
}

// withKeyring locks the data directory, and calls fn with its keyring. It fails if a server is
// using the directory.
func withKeyring(c config.Config, fn func(*keyring.Keyring) error) error {
	k, lock, err := server.LockKeyring(c, vfs.OS(), rand.Reader, time.Now)
	if err != nil {
		return err
	}
	err = fn(k)
	k.Close()
	return errors.Join(err, lock.Close())
}

func printKey(out io.Writer, key *[cli.KeyBytes]byte) error {
	_, err := fmt.Fprintln(out, base64.StdEncoding.EncodeToString(key[:]))
	return err
}

// readKey reads a key from r, which must contain nothing else. The argument source describes r in
// error messages, such as "standard input".
func readKey(r io.Reader, key *[cli.KeyBytes]byte, source string) error {
	text, err := io.ReadAll(io.LimitReader(r, keyTextBytesMax))
	defer clear(text)
	if err != nil {
		return fmt.Errorf("read %s: %w", source, err)
	}
	return keyring.ReadKey(key, text, source)
}

func containsHelpFlag(args []string) bool {
	for _, arg := range args {
		if arg == "-h" || arg == "--help" {
			return true
		}
	}
	return false
}
