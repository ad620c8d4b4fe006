package admin

import (
	"context"
	"errors"
	"fmt"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/rookerydb/rookery/cmd/rookery/internal/login"
	"github.com/spf13/cobra"
	"golang.org/x/oauth2"

	"github.com/rookerydb/rookery/internal/server/security/access"
)

func newLoginCommand() *cobra.Command {
	cmd := cli.ServerCommand("login URL", "Sign in with your company's identity provider", cobra.ExactArgs(1), logIn)
	cmd.Example = "  rookery login https://localhost:8080 --ca ca.pem"
	return cli.Requires(access.AnyUser, "GET /certificates/whoami", cli.WithLongHelp(cmd,
		`Prints an address to open in any browser. Later commands for the nodes of this cluster use the login, unless they get a
certificate or an API key. The tokens are saved in rookery/logins.json in your configuration directory.`))
}

func logIn(cmd *cobra.Command, server cli.Remote, _ []string) error {
	transport, usesLogins := cli.HTTPClient(cmd.Context()).Transport.(*login.Transport)
	switch {
	case !usesLogins:
		return cli.Usagef("a certificate or an API key takes precedence over a login: " +
			"leave out --cert and --key-file, and unset ROOKERY_CERT and ROOKERY_API_KEY")
	case login.HostOf(server.BaseURL) == "":
		return cli.Usagef("a login needs the https URL of a secured server")
	}
	var provider login.Provider
	if err := server.Get(cli.WithTransport(cmd.Context(), transport.Base), "/sso", nil, &provider); err != nil {
		return err
	}
	if provider.Issuer == "" {
		return errors.New("this server has no single sign-on: see rookery sso configure")
	}
	l, err := login.SignIn(cmd.Context(), transport.Base, provider, func(address, code string) {
		cli.Notef(cmd, "Open %s and confirm the code %s", address, code)
	})
	if err != nil {
		return fmt.Errorf("sign in with %s: %w", provider.Issuer, err)
	}
	withToken := &oauth2.Transport{Base: transport.Base, Source: oauth2.StaticTokenSource(&oauth2.Token{AccessToken: l.IDToken})}
	name, err := saveLogin(cli.WithTransport(cmd.Context(), withToken), server, l)
	return cli.PrintIfOK(cmd, err, "Signed in as %s.", name)
}

// saveLogin saves l for all nodes of the cluster if the server accepts it, and returns the name of the user.
func saveLogin(ctx context.Context, server cli.Remote, l *login.Login) (string, error) {
	var caller struct{ Name string }
	if err := server.Get(ctx, "/certificates/whoami", nil, &caller); err != nil {
		return "", err
	}
	var cluster struct {
		Topology struct{ AllNodes map[string]string }
	}
	if err := server.Get(ctx, "/cluster/topology", nil, &cluster); err != nil {
		return "", err
	}
	l.Hosts = []string{login.HostOf(server.BaseURL)}
	for _, address := range cluster.Topology.AllNodes {
		if host := login.HostOf(address); host != "" && host != l.Hosts[0] {
			l.Hosts = append(l.Hosts, host)
		}
	}
	return caller.Name, l.Save(ctx)
}

func newLogoutCommand() *cobra.Command {
	cmd := cli.ServerCommand("logout URL", "Delete the saved login for a cluster", cobra.ExactArgs(1),
		func(cmd *cobra.Command, server cli.Remote, _ []string) error {
			found, err := login.Delete(cmd.Context(), login.HostOf(server.BaseURL))
			if !found {
				return fmt.Errorf("there is no login for %s", server.BaseURL)
			}
			return cli.PrintIfOK(cmd, err, "Signed out.")
		})
	cmd.Example = "  rookery logout https://localhost:8080"
	return cli.UsesFiles(cmd)
}
