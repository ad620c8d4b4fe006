package task

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
)

// sinkConfigFormat is the value of sinkConfig.Format, which identifies the file and its version.
const sinkConfigFormat = "rookery sink 1"

// sinkConfig is the content of the file that "replication hub grant" writes and "replication sink
// add" reads. It holds everything that a sink needs to connect to the hub.
type sinkConfig struct {
	Format                              string
	URLs                                []string `json:"Urls"`
	Database, HubName, AccessName, Mode string
	Certificate                         string // PFX with the private key, in base64
	Authority                           string `json:",omitempty"`
}

// write creates the named file, which only the user can read. It fails if the file exists.
func (c *sinkConfig) write(name string) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	out := json.NewEncoder(file)
	out.SetIndent("", "  ")
	if err := errors.Join(out.Encode(c), file.Close()); err != nil {
		return errors.Join(err, os.Remove(name))
	}
	return nil
}

func readSinkConfig(name string) (c sinkConfig, err error) {
	text, err := os.ReadFile(name)
	if err == nil && (json.Unmarshal(text, &c) != nil || c.Format != sinkConfigFormat) {
		err = fmt.Errorf("%s was not written by 'rookery replication hub grant'", name)
	}
	return c, err
}

// sinkFlags holds the flags of "replication sink add". This kind of sink is the counterpart of a
// hub, and is unrelated to queue sinks.
type sinkFlags struct {
	linkFlags
	hub, mode                  string
	urls, hubToSink, sinkToHub []string
}

func newSinkCommand() *cobra.Command {
	var f sinkFlags
	add := cli.DatabaseCommand("add URL/DATABASE [FILE | HUB-URL/DATABASE...]", "Connect a database to a hub", cobra.MinimumNArgs(1), f.add)
	add.Long = add.Short + ".\nFILE is from 'rookery replication hub grant'. Without one, give the URL of the hub's database and --hub."
	f.register(add)
	flags := add.Flags()
	flags.StringVar(&f.hub, "hub", "", "`name` of the hub")
	flags.StringVar(&f.mode, "mode", "", "hub-to-sink, sink-to-hub or both (default: as in FILE, or hub-to-sink)")
	flags.StringArrayVar(&f.urls, "url", nil, "`address` to use in place of those in FILE, such as that of a tunnel; repeatable")
	flags.StringArrayVar(&f.hubToSink, "hub-to-sink", nil, "take only this `path` of what the hub allows, such as 'products/*'; repeatable")
	flags.StringArrayVar(&f.sinkToHub, "sink-to-hub", nil, "send only this `path` of what the hub allows; repeatable")
	cmd := &cobra.Command{
		Use:   "sink",
		Short: "Replicate with a hub, over a connection that this cluster opens",
		Example: `  rookery replication hub create http://127.0.0.1:8080/Northwind catalog
  rookery database create http://127.0.0.1:8080/Store
  rookery replication sink add http://127.0.0.1:8080/Store http://127.0.0.1:8080/Northwind --hub catalog --hub-to-sink 'products/*'`,
	}
	cmd.AddCommand(cli.Requires(access.AdminDatabase, "POST /databases/{db}/admin/tasks/sink-pull-replication", add))
	return cmd
}

func (f *sinkFlags) add(cmd *cobra.Command, db cli.Remote, args []string) (err error) {
	var config sinkConfig
	var peer peerConnectionString
	switch {
	case len(args) == 1 && !cli.LooksLikeURL(args[0]):
		config, peer, err = f.configAndPeerFromFile(args[0])
	case len(f.urls) > 0:
		err = cli.Usagef("--url replaces the addresses in a file: without one, give them as arguments")
	default:
		peer, err = f.parsePeer(cmd, args)
	}
	if err != nil {
		return err
	}
	hub := cmp.Or(f.hub, config.HubName)
	if hub == "" {
		return cli.Usagef("name the hub with --hub")
	}
	mode := cmp.Or(config.Mode, "HubToSink")
	if f.mode != "" {
		if mode, err = parseReplicationMode(f.mode); err != nil {
			return err
		}
	}
	sink := map[string]any{"HubName": hub, "Mode": mode, "AllowedHubToSinkPaths": f.hubToSink, "AllowedSinkToHubPaths": f.sinkToHub}
	if config.Certificate != "" {
		sink["AccessName"], sink["CertificateWithPrivateKey"] = config.AccessName, config.Certificate
	} else if f.certFile+f.apiKeyFile != "" {
		// If this task replaces one that has a certificate, clear that certificate. It would take
		// precedence over the credentials from --to-cert or --to-key-file.
		sink["CertificateWithPrivateKey"] = nil
	}
	return f.put(cmd, db, linkTask{
		kind: sinkType, defaultName: "sink-of-" + hub, peer: peer, path: "/admin/tasks/sink-pull-replication",
		property: "PullReplicationAsSink", definition: sink,
	})
}

// configAndPeerFromFile reads a file written by "replication hub grant", and derives from it the
// connection string for the hub. The flags --url and --to-ca override the file.
func (f *sinkFlags) configAndPeerFromFile(name string) (config sinkConfig, peer peerConnectionString, err error) {
	if f.certFile+f.apiKeyFile != "" {
		return config, peer, cli.Usagef("the file contains the sink's certificate: leave out --to-cert and --to-key-file")
	}
	if config, err = readSinkConfig(name); err != nil {
		return config, peer, err
	}
	if peer = (peerConnectionString{Database: config.Database, URLs: config.URLs, Authority: config.Authority}); len(f.urls) > 0 {
		peer.URLs = f.urls
	}
	return config, peer, f.readCredentials(&peer)
}
