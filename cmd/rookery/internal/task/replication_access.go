package task

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/cert"
)

const hubAccessPath = hubPath + "/access"

// hubAccess is a certificate that may connect to a hub, with the paths that it may replicate in
// each direction. A path is a document ID, or a prefix such as "products/*".
type hubAccess struct {
	Name                 string
	Thumbprint, NotAfter string   `json:",omitempty"`
	CertificateBase64    string   `json:",omitempty"`
	HubToSink            []string `json:"AllowedHubToSinkPaths"`
	SinkToHub            []string `json:"AllowedSinkToHubPaths"`
}

func (a *hubAccess) row() any {
	return struct{ Name, Thumbprint, Expires, HubToSink, SinkToHub string }{
		a.Name, a.Thumbprint, a.NotAfter[:min(len(a.NotAfter), len("2006-01-02"))], strings.Join(a.HubToSink, " "),
		strings.Join(a.SinkToHub, " "),
	}
}

// grantFlags holds the flags of "replication hub grant". The embedded hubAccess is also the body of
// the request.
type grantFlags struct {
	hubAccess
	outFile, certFile string
	urls              []string
	days              uint16
}

func newHubGrantCommand() *cobra.Command {
	var f grantFlags
	cmd := cli.DatabaseCommand("grant URL/DATABASE HUB NAME", "Grant a sink access, and write the file that it needs",
		cli.NonEmptyArgs(3, 3), f.grant)
	cmd.Long = cmd.Short + `.
The file has a new certificate with its private key, and the hub's addresses. Take it to the sink's side, run 'rookery replication sink add', and delete it.
The certificate is good for this hub and for nothing else. If NAME has one already, this command only changes its paths.`
	flags := cmd.Flags()
	flags.StringArrayVar(&f.HubToSink, "hub-to-sink", nil, "`path` that the sink gets: an ID, or a prefix such as 'products/*'; repeatable")
	flags.StringArrayVar(&f.SinkToHub, "sink-to-hub", nil, "`path` that the sink may write; repeatable")
	flags.StringVar(&f.outFile, "out", "", "new `file` for the sink, which only you can read (default NAME.sink)")
	flags.StringArrayVar(&f.urls, "url", nil,
		"`address` by which the sink reaches this cluster; repeatable (default: those of the database's nodes)")
	flags.Uint16Var(&f.days, "days", 0, "`number` of days until the certificate expires (default: five years)")
	flags.StringVar(&f.certFile, "certificate", "", "register the certificate in this `file`, whose key the sink has, and write no file")
	cmd.MarkFlagsMutuallyExclusive("certificate", "out")
	return cli.Requires(access.AdminDatabase, "PUT /databases/{db}/admin/tasks/pull-replication/hub/access", cmd)
}

// grant runs "replication hub grant"; args holds HUB and NAME. With --certificate, it registers
// that certificate. Otherwise, if NAME has no certificate yet, it issues one. If NAME has
// certificates, it registers them again, which changes only their paths.
func (f *grantFlags) grant(cmd *cobra.Command, db cli.Remote, args []string) error {
	hub := args[0]
	f.Name = args[1]
	info, err := getHub(cmd, db, hub)
	if err != nil {
		return err
	}
	if info.Definition.WithFiltering && len(f.HubToSink)+len(f.SinkToHub) == 0 {
		return cli.Usagef("hub %s has filtering enabled: give paths with --hub-to-sink or --sink-to-hub, '*' for all documents", hub)
	}
	if f.certFile != "" {
		return f.registerCertificateFile(cmd, db, hub)
	}
	existing, err := findHubCertificates(cmd, db, hub, f.Name)
	switch {
	case err != nil:
		return err
	case len(existing) == 0:
		return f.issueCertificate(cmd, db, hub, info.Definition.Mode)
	case f.outFile != "" || f.days != 0 || len(f.urls) > 0:
		return fmt.Errorf("%s has a certificate, whose key is not stored: for a new file, grant another name, or revoke this one first",
			f.Name)
	}
	for _, registered := range existing {
		if err := f.registerCertificate(cmd, db, hub, registered.Certificate); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Paths of %s changed. It keeps its certificate.\n", f.Name)
	return err
}

// registerCertificate gives a certificate, in base64, access to the hub, with the name and the
// paths in f.
func (f *grantFlags) registerCertificate(cmd *cobra.Command, db cli.Remote, hub, certificate string) error {
	f.CertificateBase64 = certificate
	return db.SendJSON(cmd.Context(), http.MethodPut, hubAccessPath, url.Values{"name": {hub}}, f.hubAccess, nil)
}

func (f *grantFlags) registerCertificateFile(cmd *cobra.Command, db cli.Remote, hub string) error {
	data, err := os.ReadFile(f.certFile)
	if err != nil {
		return err
	}
	c, err := cert.Parse(data, "", f.certFile)
	if err != nil {
		return err
	}
	if err := f.registerCertificate(cmd, db, hub, base64.StdEncoding.EncodeToString(c.Raw)); err != nil {
		return err
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Certificate %s registered as %s.\n", cert.Thumbprint(c), f.Name)
	return err
}

// issueCertificate generates a certificate, writes the file with which the sink connects (see
// sinkConfig), and registers the certificate. It writes the file first, so that it never registers
// a certificate whose key is lost.
//
// In the server's response, PublicKey is the certificate for the hub, and Certificate is a PFX file
// with the private key, for the sink. If this command was given a CA certificate to trust (--ca or
// ROOKERY_CA), the sink's file includes it.
func (f *grantFlags) issueCertificate(cmd *cobra.Command, db cli.Remote, hub, hubMode string) (err error) {
	config := sinkConfig{Format: sinkConfigFormat, Database: db.Name, HubName: hub, AccessName: f.Name, Mode: f.sinkMode(hubMode), URLs: f.urls}
	var generated struct{ PublicKey, Certificate string }
	params := url.Values{"name": {f.Name}, "validDays": {strconv.Itoa(int(f.days))}}
	if err := db.SendJSON(cmd.Context(), http.MethodPost, "/admin/pull-replication/generate-certificate", params, nil,
		&generated); err != nil {
		return err
	}
	if config.Certificate = generated.Certificate; len(config.URLs) == 0 {
		if config.URLs, err = advertisedURLs(cmd, db); err != nil {
			return err
		}
	}
	if name := cmp.Or(cmd.Flag("ca").Value.String(), os.Getenv("ROOKERY_CA")); name != "" {
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		config.Authority = string(text)
	}
	out := cmp.Or(f.outFile, strings.NewReplacer("/", "-", `\`, "-").Replace(f.Name)+".sink")
	if err := config.write(out); err != nil {
		return err
	}
	if err := f.registerCertificate(cmd, db, hub, generated.PublicKey); err != nil {
		return errors.Join(err, os.Remove(out))
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(),
		"Wrote %s, which has a private key and leads to %s.\nOn the sink's side, run: rookery replication sink add URL/DATABASE %[1]s\n",
		out, strings.Join(config.URLs, ", "))
	return err
}

// sinkMode returns the replication mode for the sink. If paths were given for only one direction,
// the mode is that direction. Otherwise it is hubMode.
func (f *grantFlags) sinkMode(hubMode string) string {
	switch {
	case len(f.HubToSink) > 0 && len(f.SinkToHub) == 0:
		return "HubToSink"
	case len(f.HubToSink) == 0 && len(f.SinkToHub) > 0:
		return "SinkToHub"
	}
	return hubMode
}

// advertisedURLs returns the URLs that the nodes of a database advertise. The sink needs these,
// because the URL that this command was given may be reachable only from this machine.
func advertisedURLs(cmd *cobra.Command, db cli.Remote) (urls []string, err error) {
	server := cli.Remote{BaseURL: strings.TrimSuffix(db.BaseURL, "/databases/"+url.PathEscape(db.Name))}
	var group struct {
		Nodes []struct{ URL, ClusterTag string }
	}
	var cluster struct {
		Topology struct{ AllNodes map[string]string }
	}
	if err := errors.Join(server.Get(cmd.Context(), "/topology", url.Values{"name": {db.Name}}, &group),
		server.Get(cmd.Context(), "/cluster/topology", nil, &cluster)); err != nil {
		return nil, err
	}
	for _, n := range group.Nodes {
		urls = append(urls, cmp.Or(cluster.Topology.AllNodes[n.ClusterTag], n.URL))
	}
	return urls, nil
}

func listHubCertificates(cmd *cobra.Command, db cli.Remote, hub string) ([]json.RawMessage, error) {
	var resp struct{ Results []json.RawMessage }
	err := db.Get(cmd.Context(), hubAccessPath, url.Values{"name": {hub}}, &resp)
	return resp.Results, err
}

// hubCertificate is a registered certificate, as decoded from a result of listHubCertificates.
type hubCertificate struct{ Name, Thumbprint, Certificate string }

// findHubCertificates returns the registered certificates of a hub whose name or thumbprint is
// name.
func findHubCertificates(cmd *cobra.Command, db cli.Remote, hub, name string) (found []hubCertificate, err error) {
	raw, err := listHubCertificates(cmd, db, hub)
	for _, text := range raw {
		var a hubCertificate
		if err := json.Unmarshal(text, &a); err != nil {
			return nil, err
		}
		if strings.EqualFold(a.Name, name) || strings.EqualFold(a.Thumbprint, name) {
			found = append(found, a)
		}
	}
	return found, err
}

func newHubAccessCommand() *cobra.Command {
	return cli.Requires(access.AdminDatabase, "GET /databases/{db}/admin/tasks/pull-replication/hub/access",
		cli.WithOutput(cli.DatabaseCommand("access URL/DATABASE HUB", "List the certificates that a hub accepts", cli.NonEmptyArgs(2, 2),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				raw, err := listHubCertificates(cmd, db, args[0])
				if err != nil {
					return err
				}
				return cli.ShowResults(cmd, raw, (*hubAccess).row, cli.FullTable)
			})))
}

func newHubRevokeCommand() *cobra.Command {
	return cli.Requires(access.AdminDatabase, "DELETE /databases/{db}/admin/tasks/pull-replication/hub/access",
		cli.DatabaseCommand("revoke URL/DATABASE HUB NAME|THUMBPRINT", "Revoke a sink's access, and end its connection", cli.NonEmptyArgs(3, 3),
			func(cmd *cobra.Command, db cli.Remote, args []string) error {
				found, err := findHubCertificates(cmd, db, args[0], args[1])
				if err != nil {
					return err
				}
				if len(found) == 0 {
					return fmt.Errorf("hub %s has no access %q: 'rookery replication hub access' shows the names", args[0], args[1])
				}
				for _, a := range found {
					if err := db.SendJSON(cmd.Context(), http.MethodDelete, hubAccessPath,
						url.Values{"name": args[:1], "thumbprint": {a.Thumbprint}}, nil, nil); err != nil {
						return err
					}
					fmt.Fprintf(cmd.OutOrStdout(), "Certificate %s of %s revoked.\n", a.Thumbprint, a.Name)
				}
				return nil
			}))
}
