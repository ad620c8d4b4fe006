<!--
  The API keys, grouped by account. An account is the name of the program or person that uses a key.
  It has several keys while its programs switch from an old key to a new one.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import GrantedDatabases from "../../components/GrantedDatabases.svelte";
  import { del } from "../../lib/api";
  import { formatAgo, pluralize, formatTime } from "../../lib/format";
  import { CLEARANCE_LABELS } from "../../lib/grants";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { mayManage, session } from "../../lib/session.svelte";
  import { expiresSoon, VISIBLE_MAX, type ApiKey } from "./access";
  import EditCredential from "./EditCredential.svelte";
  import Expires from "./Expires.svelte";
  import NewKey from "./NewKey.svelte";

  // filter is the search text, in lower case. onChange asks the parent to reload the keys.
  let { apiKeys, filter, onChange }: { apiKeys: ApiKey[]; filter: string; onChange: () => void } = $props();

  let dialog = $state.raw<{ action: "edit" | "replace" | "revoke"; apiKey: ApiKey } | null>(null);

  // accounts holds the matching keys of each account, newest first. Accounts with a key that has
  // expired or expires soon come first, and the order is otherwise alphabetical.
  const accounts = $derived.by(() => {
    const byAccount = new Map<string, ApiKey[]>();
    for (const apiKey of [...apiKeys].sort((a, b) => a.Account.localeCompare(b.Account) || b.CreatedAt.localeCompare(a.CreatedAt))) {
      if (`${apiKey.Account} ${apiKey.Name} ${apiKey.Id}`.toLowerCase().includes(filter))
        byAccount.set(apiKey.Account, [...(byAccount.get(apiKey.Account) ?? []), apiKey]);
    }
    const urgency = (keys: ApiKey[]) => Number(keys.some((apiKey) => expiresSoon(apiKey.NotAfter)));
    return [...byAccount].sort(([, a], [, b]) => urgency(b) - urgency(a));
  });

  // isOwn reports whether the user signed in with apiKey. Thumbprint then holds the key's ID.
  const isOwn = (apiKey: ApiKey) => apiKey.Id === session.me?.Thumbprint;

  function close() {
    dialog = null;
    onChange();
  }

  async function revoke(apiKey: ApiKey) {
    await del("admin/api-keys", { query: { id: apiKey.Id } });
    notifySuccess(`API key ${apiKey.Account} / ${apiKey.Name} revoked.`);
  }
</script>

<section class="card list" aria-label="API keys">
  <header>
    <h2>API keys</h2>
    <span class="muted small">For programs and people without certificates</span>
  </header>
  {#if accounts.length > 0}
    <div class="scroll">
      <table class="data-table">
        <thead>
          <tr>
            <th>Account</th><th>Key</th><th>Clearance</th><th>Databases</th><th>Last used</th><th>Expires</th>
            <th><span class="visually-hidden">Actions</span></th>
          </tr>
        </thead>
        {#each accounts.slice(0, VISIBLE_MAX) as [account, keys] (account)}
          <tbody>
            {#each keys as apiKey, i (apiKey.Id)}
              {const name = $derived(`${account} / ${apiKey.Name}`)}
              <tr>
                {#if i === 0}<td class="name account" rowspan={keys.length}><b>{account}</b></td>{/if}
                <td class="name">
                  {apiKey.Name}
                  {#if isOwn(apiKey)}<span class="tag">You</span>{/if}
                  <div class="muted small created" title="ID {apiKey.Id}">Created {formatAgo(apiKey.CreatedAt)}</div>
                </td>
                <td>{CLEARANCE_LABELS[apiKey.SecurityClearance]}</td>
                <td><GrantedDatabases grant={apiKey} /></td>
                <td title={apiKey.LastUsed && formatTime(apiKey.LastUsed)}>{apiKey.LastUsed ? formatAgo(apiKey.LastUsed) : "Never"}</td>
                <td><Expires item={apiKey} /></td>
                <td class="actions">
                  {#if mayManage(apiKey.SecurityClearance)}
                    <button class="button ghost" aria-label="Edit {name}" onclick={() => (dialog = { action: "edit", apiKey })}>
                      Edit
                    </button>
                    <button class="button ghost" aria-label="Replace {name}" onclick={() => (dialog = { action: "replace", apiKey })}>
                      Replace
                    </button>
                    <button class="button ghost danger" aria-label="Revoke {name}" onclick={() => (dialog = { action: "revoke", apiKey })}>
                      Revoke
                    </button>
                  {/if}
                </td>
              </tr>
            {/each}
          </tbody>
        {/each}
      </table>
    </div>
    {#if accounts.length > VISIBLE_MAX}<p class="muted">
        And {pluralize(accounts.length - VISIBLE_MAX, "more account")}. Use the filter to find one.
      </p>{/if}
  {:else}
    <p class="muted">{filter ? "No API keys match." : "No API keys yet. Create one for a program, or to sign in without a certificate."}</p>
  {/if}
</section>

{#if dialog?.action === "edit"}
  <EditCredential credential={dialog.apiKey} {close} />
{:else if dialog?.action === "replace"}
  <NewKey replacing={dialog.apiKey} accounts={[]} {close} />
{:else if dialog}
  {const { apiKey } = $derived(dialog)}
  <Confirm title="Revoke {apiKey.Account} / {apiKey.Name}?" confirmLabel="Revoke key" onConfirm={() => revoke(apiKey)} {close}>
    <p>
      Programs and Studio sessions with this key lose access to all nodes.
      {apiKey.LastUsed ? `It was last used ${formatAgo(apiKey.LastUsed)}.` : "No use has been recorded."}
    </p>
    {#if isOwn(apiKey)}<p class="warning">You are signed in with this key.</p>{/if}
  </Confirm>
{/if}

<style>
  .account {
    vertical-align: top;
  }
  .created {
    white-space: nowrap;
  }
</style>
