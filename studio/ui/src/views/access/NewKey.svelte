<!--
  A dialog that creates an API key, either new or as a replacement. The key is shown only here,
  once.
-->
<script lang="ts">
  import { post } from "../../lib/api";
  import { grantOf, inDays, type ApiKey } from "./access";
  import Form from "../../components/Form.svelte";
  import GrantFields from "./GrantFields.svelte";
  import Secret from "./Secret.svelte";

  let { old, accounts, close }: { old?: ApiKey; accounts: string[]; close: () => void } = $props();

  // svelte-ignore state_referenced_locally (only the initial value is needed)
  let [account, grant, days] = $state([old?.Account ?? "", grantOf(old), old?.NotAfter === null ? 0 : 365]);
  let name = $state(new Date().toLocaleDateString("sv-SE"));
  let key = $state("");

  async function create() {
    const body = { Account: account.trim(), Name: name.trim(), NotAfter: inDays(days), ...grantOf(grant) };
    ({ Key: key } = await post("admin/api-keys", { body }));
  }
</script>

{#if key}
  <Secret title="API key for {account.trim()}" text={key} what="key" {close}>
    <p><b>Copy the key now. It is shown only once.</b> Give it to a program, or use it to sign in to the Studio.</p>
    {#if old}<p class="soft">The key {old.Name} still works. Revoke it when it is no longer used.</p>{/if}
  </Secret>
{:else}
  <Form
    title={old ? `Replace ${old.Account} / ${old.Name}` : "New API key"}
    act="Create key"
    ready={account.trim() !== "" && name.trim() !== ""}
    send={create}
    {close}
  >
    <label class="field">
      <span>Account</span>
      <input class="input" bind:value={account} list="accounts" maxlength="64" placeholder="The program or person" autocomplete="off" />
    </label>
    <datalist id="accounts">
      {#each accounts as one (one)}<option value={one}></option>{/each}
    </datalist>
    <label class="field"><span>Key name</span><input class="input" bind:value={name} maxlength="64" autocomplete="off" /></label>
    <GrantFields bind:grant />
    <label class="field">
      <span>Valid for</span>
      <select class="input" bind:value={days}>
        <option value={7}>7 days</option>
        <option value={90}>90 days</option>
        <option value={365}>1 year</option>
        <option value={0}>No limit</option>
      </select>
    </label>
  </Form>
{/if}
