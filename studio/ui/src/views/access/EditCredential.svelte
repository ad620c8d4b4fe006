<!-- A dialog that edits the name and the permissions of a certificate or an API key. -->
<script lang="ts">
  import { post } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { refreshIdentity, session } from "../../lib/session.svelte";
  import { toGrant, type ApiKey, type Certificate } from "./access";
  import FormDialog from "../../components/FormDialog.svelte";
  import GrantFields from "./GrantFields.svelte";

  // Only an API key has the property Id, so `"Id" in credential` distinguishes it from a
  // certificate.
  let { credential, close }: { credential: Certificate | ApiKey; close: () => void } = $props();

  // svelte-ignore state_referenced_locally (only the initial value is needed)
  let [name, grant] = $state([credential.Name, toGrant(credential)]);

  const isOwn = $derived(("Id" in credential ? credential.Id : credential.Thumbprint) === session.me?.Thumbprint);

  async function save() {
    const body = { Name: name.trim(), ...toGrant(grant) };
    if ("Id" in credential) await post("admin/api-keys/edit", { body: { Id: credential.Id, ...body } });
    else await post("admin/certificates/edit", { body: { Thumbprint: credential.Thumbprint, ...body } });
    notifySuccess(`${"Id" in credential ? "API key" : "Certificate"} ${body.Name} saved.`);
    if (isOwn) await refreshIdentity();
    close();
  }
</script>

<FormDialog
  title="Edit {'Id' in credential ? `${credential.Account} / ` : ''}{credential.Name}"
  submitLabel="Save"
  ready={name.trim() !== ""}
  onSubmit={save}
  {close}
>
  <label class="field"><span>Name</span><input class="input" bind:value={name} maxlength="64" autocomplete="off" /></label>
  <GrantFields bind:grant />
  {#if isOwn && grant.SecurityClearance !== credential.SecurityClearance}
    <p class="warning">You are signed in with this credential. If you lower its clearance, you can't raise it again yourself.</p>
  {/if}
</FormDialog>
