<!--
  Renders the Studio once the server has identified the user, and covers it with the sign-in page
  whenever the server rejects the browser.
-->
<script lang="ts">
  import App from "./App.svelte";
  import ErrorMessage from "./components/ErrorMessage.svelte";
  import { currentRoute } from "./lib/router.svelte";
  import { refreshIdentity, session } from "./lib/session.svelte";
  import { theme } from "./lib/preferences.svelte";
  import SignIn from "./SignIn.svelte";
  import { findView } from "./views";

  const RETRY_MS = 3000;

  // Preload the view that the URL names while the user is being identified.
  void findView(currentRoute.view, currentRoute.database)
    ?.load()
    .catch(() => {}); // App loads the view again, and reports any error

  // authenticate asks the server for the identity of the user, and retries while that request
  // fails, as when the server is unreachable. A rejection is not a failure: it shows the sign-in
  // page.
  async function authenticate() {
    await refreshIdentity();
    if (session.failure) setTimeout(authenticate, RETRY_MS);
  }
  void authenticate();

  $effect(() => {
    document.documentElement.dataset.theme = theme.current;
  });
</script>

{#if session.me}
  <App />
{:else if session.failure && session.authError === null}
  <main><ErrorMessage error="{session.failure} Reconnecting…" /></main>
{/if}
{#if session.authError !== null}<SignIn />{/if}
