// Single sign-on. The provider sends the browser back to the Studio, which passes the response on to
// the server. No token reaches the page.

import { errorMessage, sendOnce } from "./api";
import { refreshIdentity, session } from "./session.svelte";

const RETURN_HASH = "sso-return-hash";
const IN_NEW_TAB = "sso-in-new-tab";

// A tab that has signed in tells the others.
const signIns = new BroadcastChannel("sso-sign-in");
signIns.onmessage = () => void refreshIdentity();

// providerHost returns the host of the identity provider, or "" if there is none.
export async function providerHost(): Promise<string> {
  const { Issuer }: { Issuer?: string } = await (await sendOnce("GET", "sso")).json();
  return Issuer ? new URL(Issuer).host : "";
}

// beginSignIn goes to the provider's page. With inNewTab, this page keeps its unsaved changes.
export async function beginSignIn(inNewTab: boolean) {
  const tab = inNewTab ? window.open() : window;
  if (!tab) throw new Error("Allow pop-ups for this site, and try again.");
  try {
    const { Url }: { Url: string } = await (await sendOnce("POST", "sso/begin")).json();
    tab.sessionStorage.setItem(inNewTab ? IN_NEW_TAB : RETURN_HASH, location.hash);
    tab.opener = null;
    tab.location.assign(Url);
  } catch (e) {
    if (inNewTab) tab.close();
    throw e;
  }
}

// completeSignIn starts the session if the address has a response of the provider. It never throws.
export async function completeSignIn() {
  const Query = location.search.slice(1);
  if (!new URLSearchParams(Query).has("state")) return;
  history.replaceState(null, "", location.pathname);
  location.hash = sessionStorage.getItem(RETURN_HASH) ?? "";
  try {
    await sendOnce("POST", "sso/complete", { body: { Query } });
    signIns.postMessage(null);
    if (sessionStorage.getItem(IN_NEW_TAB) !== null) window.close();
  } catch (e) {
    session.ssoFailure = errorMessage(e);
  }
}
