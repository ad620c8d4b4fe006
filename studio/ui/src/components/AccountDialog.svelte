<!-- Shows the signed-in user and their permissions, with a button to sign out. -->
<script lang="ts">
  import { errorMessage, sendOnce } from "../lib/api";
  import { CLEARANCE_LABELS } from "../lib/grants";
  import { guardUnsaved, hasUnsaved } from "../lib/router.svelte";
  import type { Caller } from "../lib/session.svelte";
  import GrantedDatabases from "./GrantedDatabases.svelte";
  import Dialog from "./Dialog.svelte";

  let { me, close }: { me: Caller; close: () => void } = $props();

  let failure = $state("");

  async function signOut() {
    try {
      await sendOnce("DELETE", "studio-session");
      guardUnsaved(undefined); // this dialog has already warned about unsaved changes
      // load a new page, so that none of this user's data stays in memory
      location.replace(location.pathname);
    } catch (e) {
      failure = errorMessage(e);
    }
  }
</script>

<Dialog title="Signed in as {me.Name}" {close}>
  <dl>
    <dt>{me.Via === "certificate" ? "Thumbprint" : me.Via.startsWith("sso") ? "Subject" : "Key ID"}</dt>
    <dd class="mono">{me.Thumbprint}</dd>
    <dt>Clearance</dt>
    <dd>{CLEARANCE_LABELS[me.SecurityClearance]}</dd>
    <dt>Databases</dt>
    <dd><GrantedDatabases grant={me} /></dd>
  </dl>
  {#if me.Via === "certificate"}
    <p class="muted">Your browser sends this certificate with every request. To sign out or choose another one, restart the browser.</p>
  {:else if hasUnsaved()}
    <p class="warning">If you sign out, your unsaved changes will be lost.</p>
  {/if}
  {#if failure}<p class="error" role="alert">{failure}</p>{/if}
  {#snippet actions()}
    <button type="button" class="button" onclick={close}>Close</button>
    {#if me.Via.endsWith("session")}<button type="button" class="button primary" onclick={signOut}>Sign out</button>{/if}
  {/snippet}
</Dialog>

<style>
  dl {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: 8px 16px;
    align-items: baseline;
    margin: 0;
  }
  dt {
    color: var(--muted);
  }
  dd {
    margin: 0;
    overflow-wrap: anywhere;
  }
</style>
