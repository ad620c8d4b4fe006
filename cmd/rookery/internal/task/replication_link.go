package task

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

// linkFlags holds the flags that external replication and sinks share. Both are links: tasks that
// connect to another database, the peer.
type linkFlags struct {
	name, node, connectionString string
	certFile, apiKeyFile, caFile string
	replace                      bool
	wait                         time.Duration
}

func (f *linkFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.name, "name", "", "name of the task, and of its connection string")
	flags.StringVar(&f.node, "node", "", "`tag` of the preferred node")
	flags.StringVar(&f.connectionString, "connection-string", "",
		"`name` of a stored connection string, in place of the other database's URL")
	flags.StringVar(&f.certFile, "to-cert", "",
		"client certificate `file` for the other cluster, PFX or PEM (password in $ROOKERY_TO_CERT_PASSWORD)")
	flags.StringVar(&f.apiKeyFile, "to-key-file", "", "`file` with an API key for the other cluster")
	flags.StringVar(&f.caFile, "to-ca", "", "PEM `file` with the other cluster's certificate authority, if the certificate lacks it")
	flags.BoolVar(&f.replace, "replace", false, "replace the task and the connection string of that name; the task keeps its position")
	flags.DurationVar(&f.wait, "wait", 5*time.Second, "how long to wait for the first connection, to report how it went")
	cmd.MarkFlagsMutuallyExclusive("to-cert", "to-key-file")
	for _, name := range []string{"to-cert", "to-key-file", "to-ca"} {
		cmd.MarkFlagsMutuallyExclusive("connection-string", name)
	}
}

// peerConnectionString is a connection string that points to the peer. Its Type is "Raven", the
// API's type for a Rookery or RavenDB database.
type peerConnectionString struct {
	Name, Type, Database string
	URLs                 []string `json:"TopologyDiscoveryUrls"`
	APIKey               string   `json:"ApiKey,omitempty"`
	Certificate          string   `json:",omitempty"`
	Authority            string   `json:",omitempty"`
}

// parsePeer returns the connection string for addresses, which must all name the same database. The
// result is empty if --connection-string selects a stored one.
func (f *linkFlags) parsePeer(cmd *cobra.Command, addresses []string) (peer peerConnectionString, err error) {
	if (f.connectionString == "") == (len(addresses) == 0) {
		return peer, cli.UsageErrorWithHelp(cmd, "name the other database either by its URL or with --connection-string")
	}
	scheme := "http"
	if f.certFile+f.apiKeyFile+f.caFile != "" {
		scheme = "https"
	}
	for _, text := range addresses {
		a, err := cli.ParseAddress(text, scheme)
		switch {
		case err != nil:
			return peer, err
		case a.Database == "":
			return peer, cli.Usagef("%q has no database name: expected a URL such as %s/shop", text, a.Server)
		case peer.Database != "" && !strings.EqualFold(peer.Database, a.Database):
			return peer, cli.Usagef("the URLs name the databases %s and %s: all URLs must name the same database, on nodes of one cluster",
				peer.Database, a.Database)
		}
		peer.Database, peer.URLs = a.Database, append(peer.URLs, a.Server)
	}
	return peer, f.readCredentials(&peer)
}

// readCredentials stores in peer the API key, the CA certificate and the client certificate from
// the files that the flags name.
func (f *linkFlags) readCredentials(peer *peerConnectionString) error {
	// Every API key begins with "rk1-". Reject a value that is the key itself rather than a file
	// name, because the error of os.ReadFile would print it.
	if strings.HasPrefix(f.apiKeyFile, "rk1-") {
		return cli.Usagef("--to-key-file takes the name of a file, not the key: other users can read the arguments of a process")
	}
	for name, field := range map[string]*string{f.apiKeyFile: &peer.APIKey, f.caFile: &peer.Authority} {
		if name != "" {
			text, err := os.ReadFile(name)
			if err != nil {
				return err
			}
			*field = strings.TrimSpace(string(text))
		}
	}
	if f.certFile == "" {
		return nil
	}
	data, err := os.ReadFile(f.certFile)
	if err != nil {
		return err
	}
	pair, err := cert.ParsePair(data, os.Getenv("ROOKERY_TO_CERT_PASSWORD"), f.certFile)
	if err != nil {
		return err
	}
	text, err := pair.PEM()
	peer.Certificate = string(text)
	return err
}

// linkTask describes an external replication or sink task to create or replace.
type linkTask struct {
	kind, defaultName string // defaultName applies without --name
	peer              peerConnectionString
	path, property    string // the route, and the property of the request body that holds the definition
	definition        map[string]any
}

// put stores the connection string and the task, waits for the task's first connection, and prints
// the outcome. If the server rejects the task, put deletes the connection string again if it was
// new.
//
// In the API, MentorNode is the preferred node of a task, and is unrelated to the mentor of a
// replica.
func (f *linkFlags) put(cmd *cobra.Command, db cli.Remote, task linkTask) error {
	name := cmp.Or(f.name, task.defaultName)
	id, err := findTaskIDToReplace(cmd, db, task.kind, name, f.replace)
	if err != nil {
		return err
	}
	createdConnectionString := false
	if f.connectionString == "" {
		if createdConnectionString, err = f.putConnectionString(cmd, db, name, task.peer); err != nil {
			return err
		}
	}
	task.definition["TaskId"], task.definition["Name"], task.definition["ConnectionStringName"] = id, name, cmp.Or(f.connectionString, name)
	if f.node != "" {
		task.definition["MentorNode"] = f.node
	}
	if err := db.SendJSON(cmd.Context(), http.MethodPost, task.path, nil, map[string]any{task.property: task.definition}, nil); err != nil {
		if createdConnectionString {
			err = errors.Join(err, deletePeerConnectionString(cmd, db, name))
		}
		return err
	}
	outcome := "created"
	if id != 0 {
		outcome = "replaced"
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Task %s %s. %s\n", name, outcome, f.waitForConnection(cmd, db, name, id != 0))
	return err
}

// findTaskIDToReplace returns the ID of the named task, or 0 if there is none. If the task exists,
// it fails unless the task is of the given kind and replace is true.
func findTaskIDToReplace(cmd *cobra.Command, db cli.Remote, kind, name string, replace bool) (uint64, error) {
	switch existing, err := findReplicationTask(cmd, db, name); {
	case errors.Is(err, errNoReplicationTask):
		return 0, nil
	case err != nil:
		return 0, err
	case existing.Kind != kind:
		return 0, fmt.Errorf("a task of the type %q is named %s: choose another name", replicationRoles[existing.Kind], existing.Name)
	case !replace:
		return 0, fmt.Errorf("task %s exists: choose another name, or add --replace", existing.Name)
	default:
		return existing.TaskID, nil
	}
}

// putConnectionString stores peer under name, and reports whether it created the connection string
// rather than replaced it. Replacing requires --replace.
func (f *linkFlags) putConnectionString(cmd *cobra.Command, db cli.Remote, name string, peer peerConnectionString) (isNew bool, err error) {
	var existing struct{ RavenConnectionStrings map[string]any }
	if err := db.Get(cmd.Context(), "/admin/connection-strings",
		url.Values{"connectionStringName": {name}, "type": {"Raven"}}, &existing); err != nil {
		return false, err
	}
	if isNew = len(existing.RavenConnectionStrings) == 0; !isNew && !f.replace {
		return false, fmt.Errorf("connection string %s exists: use it with --connection-string, choose another --name, or add --replace",
			name)
	}
	peer.Name, peer.Type = name, "Raven"
	return isNew, db.SendJSON(cmd.Context(), http.MethodPut, "/admin/connection-strings", nil, peer, nil)
}

func deletePeerConnectionString(cmd *cobra.Command, db cli.Remote, name string) error {
	return db.SendJSON(cmd.Context(), http.MethodDelete, "/admin/connection-strings",
		url.Values{"connectionString": {name}, "type": {"Raven"}}, nil, nil)
}

// waitForConnection waits up to --wait for a new task to connect or to fail, and returns a sentence
// that describes the outcome. A task that has connected has a note in its status, such as
// "Connected to …". waitForConnection does not wait for a replaced task, whose status may still
// belong to the old definition.
func (f *linkFlags) waitForConnection(cmd *cobra.Command, db cli.Remote, name string, replaced bool) string {
	const statusHint = "'rookery replication list' shows its status."
	ticker := time.NewTicker(100 * time.Millisecond)
	defer ticker.Stop()
	for deadline := time.Now().Add(f.wait); !replaced && time.Now().Before(deadline); <-ticker.C {
		switch t, err := findReplicationTask(cmd, db, name); {
		case err != nil:
			return statusHint
		case t.Details.Status == "Retrying":
			return "It is not connected, and keeps trying: " + t.Details.Reason
		case t.Details.Note != "":
			return t.Details.Note
		}
	}
	return statusHint
}
