// A typed client that logs in with an API key, and renews its token.

import createClient from "openapi-fetch";

import type { paths } from "./build/rookery.js";

export function connect(baseUrl: string, account: string, key: string) {
  let token = { text: "", renewAt: 0 };

  async function logIn() {
    const body = new URLSearchParams({ grant_type: "client_credentials", client_id: account, client_secret: key });
    const response = await fetch(`${baseUrl}/oauth/token`, { method: "POST", body });
    if (!response.ok) throw new Error(await response.text());
    const result: { access_token: string; expires_in: number } = await response.json();
    return { text: result.access_token, renewAt: Date.now() + (result.expires_in - 60) * 1000 };
  }

  const client = createClient<paths>({ baseUrl });
  client.use({
    async onRequest({ request }) {
      if (Date.now() >= token.renewAt) token = await logIn();
      request.headers.set("Authorization", `Bearer ${token.text}`);
    },
    async onResponse({ response }) {
      if (!response.ok) throw new Error(`${response.status}: ${await response.text()}`);
    },
  });
  return client;
}
