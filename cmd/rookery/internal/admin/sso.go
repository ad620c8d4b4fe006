package admin

import (
	"errors"
	"net/http"
	"strings"

	"github.com/rookerydb/rookery/cmd/rookery/internal/cli"
	"github.com/spf13/cobra"

	"github.com/rookerydb/rookery/internal/server/security/access"
	"github.com/rookerydb/rookery/internal/server/security/sso"
)

const ssoPath, ssoMappingsPath = "/admin/sso", "/admin/sso/mappings"

func newSSOCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use: "sso", Short: "Set up single sign-on with an OpenID Connect provider",
		Example: `  rookery sso configure https://localhost:8080 --issuer https://id.example.com --client-id studio --cert admin.pfx
  rookery sso show https://localhost:8080 --cert admin.pfx
  rookery sso map https://localhost:8080 groups support --access Northwind=Read --cert admin.pfx
  rookery sso mappings https://localhost:8080 --cert admin.pfx
  rookery sso unmap https://localhost:8080 groups support --cert admin.pfx
  rookery sso disable https://localhost:8080 --yes --cert admin.pfx`,
	}
	cmd.AddCommand(
		newSSOConfigureCommand(),
		cli.Requires(access.Operate, "GET "+ssoPath,
			cli.WithOutput(cli.ServerCommand("show URL", "Show the identity provider", cobra.ExactArgs(1), showSSO))),
		cli.Requires(access.AdminCluster, "DELETE "+ssoPath, cli.WithConfirmation(
			cli.ServerCommand("disable URL", "Turn single sign-on off, and keep the mappings", cobra.ExactArgs(1), disableSSO))),
		newSSOMapCommand(),
		cli.Requires(access.Operate, "DELETE "+ssoMappingsPath,
			cli.ServerCommand("unmap URL CLAIM VALUE", "Delete a mapping", cli.NonEmptyArgs(3, 3), deleteMapping)),
		cli.Requires(access.Operate, "GET "+ssoMappingsPath,
			cli.WithOutput(cli.ServerCommand("mappings URL", "List the mappings", cobra.ExactArgs(1), listMappings))),
	)
	return cmd
}

func newSSOConfigureCommand() *cobra.Command {
	var config sso.Config
	var secretFile, caFile string
	cmd := cli.ServerCommand("configure URL", "Set the identity provider", cobra.ExactArgs(1),
		func(cmd *cobra.Command, server cli.Remote, _ []string) error {
			if config.Issuer == "" || config.ClientID == "" {
				return cli.Usagef("--issuer and --client-id are required")
			}
			err := errors.Join(readOptionalFile(cmd, secretFile, &config.ClientSecret), readOptionalFile(cmd, caFile, &config.CertificateAuthority))
			if err == nil {
				err = server.SendJSON(cmd.Context(), http.MethodPut, ssoPath, nil, config, nil)
			}
			return cli.PrintIfOK(cmd, err, "Single sign-on configured. Give people access with rookery sso map.")
		})
	flags := cmd.Flags()
	flags.StringVar(&config.Issuer, "issuer", "", "`URL` of the provider, exactly as in its tokens")
	flags.StringVar(&config.ClientID, "client-id", "", "`ID` under which Rookery is registered with the provider")
	flags.StringVar(&secretFile, "client-secret-file", "", "`file` with the client's secret, if it has one")
	flags.StringVar(&config.DeviceClientID, "device-client-id", "", "`ID` of the public client for rookery login (default: --client-id)")
	flags.StringVar(&config.Audience, "audience", "", "audience of the tokens of programs, if it is not a client ID")
	flags.StringSliceVar(&config.Scopes, "scope", nil, "`scopes` to request besides openid (default profile,email)")
	flags.IntVar(&config.SessionMinutes, "session-minutes", 0, "`length` of a Studio session, up to 720 (default: that of the ID token)")
	flags.StringVar(&caFile, "issuer-ca", "", "PEM `file` with the provider's certificate authority, if it is private")
	return cli.Requires(access.AdminCluster, "PUT "+ssoPath,
		cli.WithLongHelp(cmd, "This replaces the whole configuration, and ends the Studio sessions of the provider's users."))
}

func readOptionalFile(cmd *cobra.Command, name string, into *string) error {
	if name == "" {
		return nil
	}
	text, err := cli.ReadFileOrStdin(cmd.InOrStdin(), name)
	if *into = strings.TrimSpace(string(text)); err == nil && *into == "" {
		return cli.Usagef("%s is empty", name)
	}
	return err
}

func showSSO(cmd *cobra.Command, server cli.Remote, _ []string) error {
	var config sso.Config
	if err := server.Get(cmd.Context(), ssoPath, nil, &config); err != nil {
		return err
	}
	return cli.ShowObject(cmd, config)
}

func disableSSO(cmd *cobra.Command, server cli.Remote, _ []string) error {
	if err := cli.Confirm(cmd, "lock out everyone who has no certificate or API key"); err != nil {
		return err
	}
	return cli.PrintIfOK(cmd, server.SendJSON(cmd.Context(), http.MethodDelete, ssoPath, nil, nil, nil), "Single sign-on disabled.")
}

type claimMapping struct {
	Claim, Value, SecurityClearance string
	Permissions                     map[string]string
}

func newSSOMapCommand() *cobra.Command {
	var m claimMapping
	cmd := cli.ServerCommand("map URL CLAIM VALUE", "Set the permissions of everyone whose token has a value in a claim", cli.NonEmptyArgs(3, 3),
		func(cmd *cobra.Command, server cli.Remote, args []string) error {
			m.Claim, m.Value = args[0], args[1]
			return cli.PrintIfOK(cmd, server.SendJSON(cmd.Context(), http.MethodPut, ssoMappingsPath, nil, m, nil), "Mapping saved.")
		})
	addGrantFlags(cmd, &m.SecurityClearance, &m.Permissions)
	return cli.Requires(access.Operate, "PUT "+ssoMappingsPath, cmd)
}

func deleteMapping(cmd *cobra.Command, server cli.Remote, args []string) error {
	params := cli.Params("claim", args[0], "value", args[1])
	return cli.PrintIfOK(cmd, server.SendJSON(cmd.Context(), http.MethodDelete, ssoMappingsPath, params, nil, nil), "Mapping deleted.")
}

func listMappings(cmd *cobra.Command, server cli.Remote, _ []string) error {
	var list struct{ Results []claimMapping }
	if err := server.Get(cmd.Context(), ssoMappingsPath, nil, &list); err != nil {
		return err
	}
	return cli.ShowList(cmd, cli.NoteIfEmpty(cmd, list.Results, "No mappings."))
}
