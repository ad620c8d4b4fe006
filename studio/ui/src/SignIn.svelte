<!--
  The sign-in page. It is a full-window dialog, so it also covers open dialogs, and everything
  beneath it keeps its state. Escape does not close it. If the browser closes it anyway, it opens
  again as long as the user is signed out.
-->
<script lang="ts">
  import { errorMessage, sendOnce } from "./lib/api";
  import { modal } from "./lib/modal";
  import { hasUnsaved } from "./lib/router.svelte";
  import { refreshIdentity, session } from "./lib/session.svelte";
  import { beginSignIn, providerHost } from "./lib/sso";

  const provider = providerHost().catch(() => "");
  let key = $state("");
  let busy = $state(false);
  let failure = $state("");

  // rejection is the server's reason for rejecting a certificate or a key. The reason ends with an
  // error code in brackets. Missing credentials and an ended session are expected on this page, so
  // for their codes rejection is empty.
  const rejection = $derived(/\[(no-credentials|session-ended)\]/.test(session.authError ?? "") ? "" : session.authError);

  function signInWithProvider() {
    session.ssoFailure = "";
    beginSignIn(hasUnsaved()).catch((e) => (session.ssoFailure = errorMessage(e)));
  }

  async function submit() {
    if (busy || !key.trim()) return;
    busy = true;
    failure = "";
    try {
      await sendOnce("POST", "studio-session", { body: { Key: key.trim() } });
      await refreshIdentity();
      if (session.authError !== null)
        failure = session.failure || "The key is valid, but the session didn't start. Allow cookies for this site, and try again.";
    } catch (e) {
      failure = e instanceof TypeError ? "Can't reach the server. Try again." : errorMessage(e);
    }
    busy = false;
  }
</script>

<!-- The user may have signed in from another tab. -->
<svelte:document onvisibilitychange={() => document.hidden || busy || refreshIdentity()} />

<dialog
  {@attach modal}
  aria-labelledby="sign-in"
  oncancel={(event) => event.preventDefault()}
  onclose={({ currentTarget: dialog }) => dialog.isConnected && session.authError !== null && dialog.showModal()}
>
  <div class="page">
    <h1 id="sign-in"><img src="./rook.svg" alt="" width="28" height="28" /> Sign in to Rookery</h1>
    {#if session.me}<p role="status">
        Your session has ended. Sign in again to continue{hasUnsaved() ? "; your unsaved changes are still here" : ""}.
      </p>{/if}
    {#if rejection}<p class="form-error">{rejection}</p>{/if}

    {#await provider then host}
      {#if host}
        <section class="card">
          <h2>With single sign-on</h2>
          {#if session.ssoFailure}<p class="error" role="alert">{session.ssoFailure}</p>{/if}
          <p><button class="button primary" onclick={signInWithProvider}>Continue with {host}</button></p>
        </section>
      {/if}
    {/await}

    <form class="card" onsubmit={(event) => (event.preventDefault(), submit())}>
      <h2>With an API key</h2>
      <label class="field">
        <span>API key</span>
        <input class="input mono" type="password" bind:value={key} autocomplete="current-password" spellcheck="false" />
      </label>
      {#if failure}<p class="error" role="alert">{failure}</p>{/if}
      <p><button class="button primary" disabled={busy || !key.trim()}>{busy ? "Signing in…" : "Sign in"}</button></p>
      <p class="muted small">An operator creates keys on the Access page, or with <code>rookery api-key create</code>.</p>
    </form>

    <section class="card">
      <h2>With a certificate</h2>
      <ol>
        <li>Get your PFX file. The first administrator's is <code>certificates/admin.pfx</code> in the first node's data directory.</li>
        <li>
          Import it as a personal certificate: search your browser's settings for “certificates”. <code>admin.pfx</code> has no password.
        </li>
        <li>If the browser warns about this site, also import <code>certificates/ca.pem</code> as an authority.</li>
        <li>Restart the browser, open this page, and choose the certificate.</li>
      </ol>
    </section>
  </div>
</dialog>

<style>
  dialog {
    width: 100%;
    max-width: none;
    height: 100%;
    max-height: none;
    padding: 0;
    border: 0;
    background: var(--page-bg);
    color: var(--text);
  }
  .page {
    display: grid;
    gap: 14px;
    max-width: 520px;
    margin: 0 auto;
    padding: 10vh 16px 32px;
    overflow-wrap: anywhere;
  }
  h1 {
    display: flex;
    align-items: center;
    gap: 10px;
    font-size: 22px;
  }
  .card {
    display: grid;
    gap: 10px;
  }
  .form-error {
    padding: 10px 14px;
    border-radius: var(--radius);
    background: var(--warning-bg);
    color: var(--warning);
  }
  ol {
    display: grid;
    gap: 6px;
    margin: 0;
    padding-left: 20px;
  }
</style>
