// The route of the setup page. Package internal/server/setup documents its types.

import { sendOnce } from "../lib/api";
import { currentRoute } from "../lib/router.svelte";

export interface Environment {
  Hosts: string[];
  DataDir: string;
  ACMEDirectory: string;
  ChallengeAddress: string; // empty if the node has a DNS hook
}

export interface Result {
  URL: string;
  NodeTag: string;
  SettingsFile: string;
  Warnings?: string[];
  JoinCommand?: string;
  APIKey?: string;
  AdminPFX?: string; // base64
  AuthorityPEM?: string; // base64
}

async function request<T>(method: string, body?: object): Promise<T> {
  const headers = { Authorization: `Bearer ${currentRoute.query.code ?? ""}` };
  try {
    return await (await sendOnce(method, "setup", { headers, body })).json();
  } catch (e) {
    throw e instanceof TypeError ? new Error("Can't reach the server. Its output shows whether the setup has finished.") : e;
  }
}

export const loadEnvironment = () => request<Environment>("GET");
export const applySetup = (choices: object) => request<Result>("POST", choices);

// parseJoinCommand extracts the URL and the token from a line such as
// "rookery serve --join URL --token TOKEN". The rest of the line is never sent to the server.
export const parseJoinCommand = (line: string) => ({
  JoinURL: /https?:\/\/[^\s'"]+/.exec(line)?.[0] ?? "",
  JoinToken: /rkj1-[^\s'"]+/.exec(line)?.[0] ?? "",
});
