<!--
  The client certificates, with expired and soon-to-expire certificates first.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import GrantedDatabases from "../../components/GrantedDatabases.svelte";
  import { del } from "../../lib/api";
  import { pluralize } from "../../lib/format";
  import { CLEARANCE_LABELS } from "../../lib/grants";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { mayManage, session } from "../../lib/session.svelte";
  import { expiresSoon, findReplaced, VISIBLE_MAX, type Certificate } from "./access";
  import EditCredential from "./EditCredential.svelte";
  import Expires from "./Expires.svelte";
  import NewCertificate from "./NewCertificate.svelte";

  // filter is the search text, in lower case. onChange asks the parent to reload the certificates.
  let { certificates, filter, onChange }: { certificates: Certificate[]; filter: string; onChange: () => void } = $props();

  let dialog = $state.raw<{ action: "edit" | "replace" | "revoke"; certificate: Certificate } | null>(null);

  const replaced = $derived(findReplaced(certificates));
  const matching = $derived(
    certificates
      .filter((certificate) => `${certificate.Name} ${certificate.Thumbprint}`.toLowerCase().includes(filter))
      .sort((a, b) => Number(expiresSoon(b.NotAfter)) - Number(expiresSoon(a.NotAfter))),
  );

  function close() {
    dialog = null;
    onChange();
  }

  async function revoke(certificate: Certificate) {
    await del("admin/certificates", { query: { thumbprint: certificate.Thumbprint } });
    notifySuccess(`Certificate ${certificate.Name} revoked.`);
  }
</script>

<section class="card list" aria-label="Certificates">
  <header><h2>Certificates</h2></header>
  {#if matching.length > 0}
    <div class="scroll">
      <table class="data-table">
        <thead>
          <tr><th>Name</th><th>Clearance</th><th>Databases</th><th>Expires</th><th><span class="visually-hidden">Actions</span></th></tr>
        </thead>
        <tbody>
          {#each matching.slice(0, VISIBLE_MAX) as certificate (certificate.Thumbprint)}
            {const isOwn = $derived(certificate.Thumbprint === session.me?.Thumbprint)}
            <tr>
              <td class="name">
                <b>{certificate.Name}</b>
                {#if isOwn}<span class="tag">You</span>{/if}
                {#if replaced.has(certificate)}<span class="tag warning" title="A newer certificate has the same name">Replaced</span>{/if}
                <div class="muted small mono" title={certificate.Thumbprint}>{certificate.Thumbprint.slice(0, 12)}…</div>
              </td>
              <td>{CLEARANCE_LABELS[certificate.SecurityClearance]}</td>
              <td><GrantedDatabases grant={certificate} /></td>
              <td><Expires item={certificate} /></td>
              <td class="actions">
                {#if mayManage(certificate.SecurityClearance)}
                  <button
                    class="button ghost"
                    aria-label="Edit {certificate.Name}"
                    onclick={() => (dialog = { action: "edit", certificate })}
                  >
                    Edit
                  </button>
                  <button
                    class="button ghost"
                    aria-label="Replace {certificate.Name}"
                    onclick={() => (dialog = { action: "replace", certificate })}
                  >
                    Replace
                  </button>
                  <button
                    class="button ghost danger"
                    aria-label="Revoke {certificate.Name}"
                    disabled={isOwn}
                    title={isOwn ? "You are signed in with this certificate" : undefined}
                    onclick={() => (dialog = { action: "revoke", certificate })}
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
    {#if matching.length > VISIBLE_MAX}<p class="muted">
        And {pluralize(matching.length - VISIBLE_MAX, "more certificate")}. Use the filter to find one.
      </p>{/if}
  {:else}
    <p class="muted">{filter ? "No certificates match." : "No certificates yet. Create one for each person and program."}</p>
  {/if}
</section>

{#if dialog?.action === "edit"}
  <EditCredential credential={dialog.certificate} {close} />
{:else if dialog?.action === "replace"}
  <NewCertificate replacing={dialog.certificate} {close} />
{:else if dialog}
  {const { certificate } = $derived(dialog)}
  <Confirm title="Revoke {certificate.Name}?" confirmLabel="Revoke certificate" onConfirm={() => revoke(certificate)} {close}>
    <p>Clients with this certificate lose access to all nodes, and their open connections end.</p>
    <p class="muted mono">{certificate.Thumbprint}</p>
  </Confirm>
{/if}
