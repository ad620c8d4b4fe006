<!--
  A dialog that creates an API key, either new or as a replacement. The key is shown only here,
  once.
-->
<script lang="ts">
  import { post } from "../../lib/api";
  import { toGrant, expiryAfterDays, type ApiKey } from "./access";
  import FormDialog from "../../components/FormDialog.svelte";
  import GrantFields from "./GrantFields.svelte";
  import SecretDialog from "./SecretDialog.svelte";

  // `replacing` is the old key, which supplies the initial account and permissions. accounts holds
  // the names to suggest for the account.
  let { replacing, accounts, close }: { replacing?: ApiKey; accounts: string[]; close: () => void } = $props();

  // A validDays of 0 means no expiration, which is the default if the replaced key has none.
  // svelte-ignore state_referenced_locally (only the initial value is needed)
  let [account, grant, validDays] = $state([replacing?.Account ?? "", toGrant(replacing), replacing?.NotAfter === null ? 0 : 365]);
  // The default name is today's date. The Swedish locale writes it as YYYY-MM-DD.
  let name = $state(new Date().toLocaleDateString("sv-SE"));
  let key = $state(""); // the secret, once the server has created the key

  async function create() {
    const body = { Account: account.trim(), Name: name.trim(), NotAfter: expiryAfterDays(validDays), ...toGrant(grant) };
    ({ Key: key } = await post("admin/api-keys", { body }));
  }
</script>

{#if key}
  <SecretDialog title="API key for {account.trim()}" text={key} noun="key" {close}>
    <p><b>Copy the key now. It is shown only once.</b> Give it to a program, or use it to sign in to the Studio.</p>
    {#if replacing}<p class="muted">The key {replacing.Name} still works. Revoke it when it is no longer used.</p>{/if}
  </SecretDialog>
{:else}
  <FormDialog
    title={replacing ? `Replace ${replacing.Account} / ${replacing.Name}` : "New API key"}
    submitLabel="Create key"
    ready={account.trim() !== "" && name.trim() !== ""}
    onSubmit={create}
    {close}
  >
    <label class="field">
      <span>Account</span>
      <input class="input" bind:value={account} list="accounts" maxlength="64" placeholder="The program or person" autocomplete="off" />
    </label>
    <datalist id="accounts">
      {#each accounts as item (item)}<option value={item}></option>{/each}
    </datalist>
    <label class="field"><span>Key name</span><input class="input" bind:value={name} maxlength="64" autocomplete="off" /></label>
    <GrantFields bind:grant />
    <label class="field">
      <span>Valid for</span>
      <select class="input" bind:value={validDays}>
        <option value={7}>7 days</option>
        <option value={90}>90 days</option>
        <option value={365}>1 year</option>
        <option value={0}>No limit</option>
      </select>
    </label>
  </FormDialog>
{/if}
