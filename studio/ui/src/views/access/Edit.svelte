<!-- A dialog that edits the name and the permissions of a certificate or an API key. -->
<script lang="ts">
  import { post } from "../../lib/api";
  import { done } from "../../lib/notices.svelte";
  import { identify, session } from "../../lib/session.svelte";
  import { grantOf, type ApiKey, type Certificate } from "./access";
  import Form from "../../components/Form.svelte";
  import GrantFields from "./GrantFields.svelte";

  let { of, close }: { of: Certificate | ApiKey; close: () => void } = $props();

  // svelte-ignore state_referenced_locally (only the initial value is needed)
  let [name, grant] = $state([of.Name, grantOf(of)]);

  const own = $derived(("Id" in of ? of.Id : of.Thumbprint) === session.me?.Thumbprint);

  async function save() {
    const body = { Name: name.trim(), ...grantOf(grant) };
    if ("Id" in of) await post("admin/api-keys/edit", { body: { Id: of.Id, ...body } });
    else await post("admin/certificates/edit", { body: { Thumbprint: of.Thumbprint, ...body } });
    done(`${"Id" in of ? "API key" : "Certificate"} ${body.Name} saved.`);
    if (own) await identify();
    close();
  }
</script>

<Form title="Edit {'Id' in of ? `${of.Account} / ` : ''}{of.Name}" act="Save" ready={name.trim() !== ""} send={save} {close}>
  <label class="field"><span>Name</span><input class="input" bind:value={name} maxlength="64" autocomplete="off" /></label>
  <GrantFields bind:grant />
  {#if own && grant.SecurityClearance !== of.SecurityClearance}
    <p class="warn">You are signed in with this credential. If you lower its clearance, you can't raise it again yourself.</p>
  {/if}
</Form>
