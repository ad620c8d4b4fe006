// A real OpenID Connect provider on loopback. It accepts any password.

import { once } from "node:events";
import http from "node:http";

import Provider from "oidc-provider";

const GROUPS = { ada: ["support", "staff"] };

// startProvider registers the Studio at studioUrl as the client "studio", and the command line as
// "cli". It returns the issuer, and a function that stops the provider.
export async function startProvider(studioUrl) {
  const server = http.createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const issuer = `http://localhost:${server.address().port}`; // another site than the Studio's
  const provider = new Provider(issuer, {
    clients: [
      { client_id: "studio", client_secret: "secret", redirect_uris: [`${studioUrl}/studio/`] },
      {
        client_id: "cli",
        token_endpoint_auth_method: "none",
        response_types: [],
        redirect_uris: [],
        grant_types: ["urn:ietf:params:oauth:grant-type:device_code", "refresh_token"],
      },
    ],
    features: { deviceFlow: { enabled: true } },
    pkce: { required: () => true },
    claims: { email: ["email", "email_verified"], profile: ["groups"] },
    conformIdTokenClaims: false,
    findAccount: (_, sub) => ({
      accountId: sub,
      claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, groups: GROUPS[sub] }),
    }),
  });
  // The provider's pages would load a font from the internet.
  provider.use(async (ctx, next) => {
    await next();
    if (typeof ctx.body === "string") ctx.body = ctx.body.replace(/@import url\(.*?\);/g, "");
  });
  server.on("request", provider.callback());
  return { issuer, stop: () => server.close().closeAllConnections() };
}

// authenticate fills in the provider's pages.
export async function authenticate(page, name) {
  await page.locator("[name=login]").fill(name);
  await page.locator("[name=password]").fill("any");
  await page.getByRole("button", { name: "Sign-in" }).click();
  await page.getByRole("button", { name: "Continue", exact: true }).click();
}
