<!--
  A dialog in which the cluster issues a certificate: a new one, or a replacement for an existing
  one.
-->
<script lang="ts">
  import { del, send } from "../../lib/api";
  import { saveFile } from "../../lib/files";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { session } from "../../lib/session.svelte";
  import { toGrant, expiryAfterDays, type Certificate } from "./access";
  import FormDialog from "../../components/FormDialog.svelte";
  import GrantFields from "./GrantFields.svelte";

  let { replacing, close }: { replacing?: Certificate; close: () => void } = $props();

  // svelte-ignore state_referenced_locally (only the initial value is needed)
  let [name, grant] = $state([replacing?.Name ?? "", toGrant(replacing)]);
  let validDays = $state(365);
  let password = $state("");
  let revokeOld = $state(false);

  async function create() {
    const Name = name.trim();
    const response = await send("POST", "admin/certificates", {
      body: { Name, Password: password, NotAfter: expiryAfterDays(validDays), ...toGrant(grant) },
    });
    const fileName = `${Name.replace(/[^\p{L}\p{N}_-]+/gu, "_")}.zip`;
    saveFile(fileName, [await response.blob()], "application/zip");
    notifySuccess(`Certificate ${Name} created and downloaded as ${fileName}.`);
    if (replacing && revokeOld) {
      // The dialog closes even if revoking fails, because a retry would issue yet another
      // certificate.
      await del("admin/certificates", { query: { thumbprint: replacing.Thumbprint } }).catch((e) =>
        notifyError(e, "Couldn't revoke the old certificate"),
      );
    }
    close();
  }
</script>

<FormDialog
  title={replacing ? `Replace ${replacing.Name}` : "New certificate"}
  submitLabel="Create and download"
  ready={name.trim() !== ""}
  onSubmit={create}
  {close}
>
  <label class="field"><span>Name</span><input class="input" bind:value={name} maxlength="64" autocomplete="off" /></label>
  <GrantFields bind:grant />
  <div class="pair">
    <label class="field">
      <span>Valid for</span>
      <select class="input" bind:value={validDays}>
        <option value={90}>90 days</option>
        <option value={365}>1 year</option>
        <option value={1825}>5 years</option>
      </select>
    </label>
    <label class="field">
      <span>PFX password (optional)</span>
      <input class="input" type="password" bind:value={password} autocomplete="new-password" />
    </label>
  </div>
  <p class="muted">
    You get a ZIP file with the certificate and its private key, as PFX and as unencrypted PEM. The server doesn't keep the key.
    {#if replacing && !revokeOld}The old certificate works until you revoke it or it expires.{/if}
  </p>
  {#if replacing && replacing.Thumbprint !== session.me?.Thumbprint}
    <label class="checkbox-label"><input type="checkbox" bind:checked={revokeOld} /> Revoke the old certificate now</label>
  {/if}
</FormDialog>

<style>
  .pair {
    display: grid;
    grid-template-columns: 1fr 1fr;
    gap: 12px;
  }
</style>
