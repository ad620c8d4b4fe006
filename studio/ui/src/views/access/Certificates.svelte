<!-- The client certificates. Certificates that need attention come first. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import GrantedDatabases from "../../components/GrantedDatabases.svelte";
  import { del } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { CLEARANCES } from "../../lib/grants";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { mayManage, session } from "../../lib/session.svelte";
  import { expiresSoon, findReplaced, VISIBLE_MAX, type Certificate } from "./access";
  import EditCredential from "./EditCredential.svelte";
  import Expires from "./Expires.svelte";
  import NewCertificate from "./NewCertificate.svelte";

  let { list, filter, onChange }: { list: Certificate[]; filter: string; onChange: () => void } = $props();

  let dialog = $state.raw<{ to: "edit" | "replace" | "revoke"; c: Certificate } | null>(null);

  const replaced = $derived(findReplaced(list));
  const found = $derived(
    list
      .filter((c) => `${c.Name} ${c.Thumbprint}`.toLowerCase().includes(filter))
      .sort((a, b) => Number(expiresSoon(b.NotAfter)) - Number(expiresSoon(a.NotAfter))),
  );

  function close() {
    dialog = null;
    onChange();
  }

  async function revoke(c: Certificate) {
    await del("admin/certificates", { query: { thumbprint: c.Thumbprint } });
    notifySuccess(`Certificate ${c.Name} revoked.`);
  }
</script>

<section class="card list" aria-label="Certificates">
  <header><h2>Certificates</h2></header>
  {#if found.length > 0}
    <div class="scroll">
      <table class="plain">
        <thead>
          <tr><th>Name</th><th>Clearance</th><th>Databases</th><th>Expires</th><th><span class="hidden-text">Actions</span></th></tr>
        </thead>
        <tbody>
          {#each found.slice(0, VISIBLE_MAX) as c (c.Thumbprint)}
            {@const isOwn = c.Thumbprint === session.me?.Thumbprint}
            <tr>
              <td class="name">
                <b>{c.Name}</b>
                {#if isOwn}<span class="tag">You</span>{/if}
                {#if replaced.has(c)}<span class="tag warn" title="A newer certificate has the same name">Replaced</span>{/if}
                <div class="soft small mono" title={c.Thumbprint}>{c.Thumbprint.slice(0, 12)}…</div>
              </td>
              <td>{CLEARANCES[c.SecurityClearance]}</td>
              <td><GrantedDatabases grant={c} /></td>
              <td><Expires item={c} /></td>
              <td class="actions">
                {#if mayManage(c.SecurityClearance)}
                  <button class="button bare" aria-label="Edit {c.Name}" onclick={() => (dialog = { to: "edit", c })}>Edit</button>
                  <button class="button bare" aria-label="Replace {c.Name}" onclick={() => (dialog = { to: "replace", c })}>Replace</button>
                  <button
                    class="button bare danger"
                    aria-label="Revoke {c.Name}"
                    disabled={isOwn}
                    title={isOwn ? "You are signed in with this certificate" : undefined}
                    onclick={() => (dialog = { to: "revoke", c })}
                  >
                    Revoke
                  </button>
                {/if}
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
    {#if found.length > VISIBLE_MAX}<p class="soft">
        And {pluralize(found.length - VISIBLE_MAX, "more certificate")}. Use the filter to find one.
      </p>{/if}
  {:else}
    <p class="soft">{filter ? "No certificates match." : "No certificates yet. Create one for each person and program."}</p>
  {/if}
</section>

{#if dialog?.to === "edit"}
  <EditCredential credential={dialog.c} {close} />
{:else if dialog?.to === "replace"}
  <NewCertificate replacing={dialog.c} {close} />
{:else if dialog}
  {@const { c } = dialog}
  <Confirm title="Revoke {c.Name}?" confirmLabel="Revoke certificate" onConfirm={() => revoke(c)} {close}>
    <p>Clients with this certificate lose access to all nodes, and their open connections end.</p>
    <p class="soft mono">{c.Thumbprint}</p>
  </Confirm>
{/if}
