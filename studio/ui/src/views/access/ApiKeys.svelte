<!--
  The API keys, grouped by account. An account has several keys while its programs switch from one
  to the next.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import GrantedDatabases from "../../components/GrantedDatabases.svelte";
  import { del } from "../../lib/api";
  import { formatAgo, pluralize, formatTime } from "../../lib/format";
  import { CLEARANCES } from "../../lib/grants";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { mayManage, session } from "../../lib/session.svelte";
  import { expiresSoon, VISIBLE_MAX, type ApiKey } from "./access";
  import EditCredential from "./EditCredential.svelte";
  import Expires from "./Expires.svelte";
  import NewKey from "./NewKey.svelte";

  let { list, filter, onChange }: { list: ApiKey[]; filter: string; onChange: () => void } = $props();

  let dialog = $state.raw<{ to: "edit" | "replace" | "revoke"; k: ApiKey } | null>(null);

  const accounts = $derived.by(() => {
    const found = new Map<string, ApiKey[]>();
    for (const k of [...list].sort((a, b) => a.Account.localeCompare(b.Account) || b.CreatedAt.localeCompare(a.CreatedAt))) {
      if (`${k.Account} ${k.Name} ${k.Id}`.toLowerCase().includes(filter)) found.set(k.Account, [...(found.get(k.Account) ?? []), k]);
    }
    const urgent = (keys: ApiKey[]) => Number(keys.some((k) => expiresSoon(k.NotAfter)));
    return [...found].sort(([, a], [, b]) => urgent(b) - urgent(a));
  });

  const isOwn = (k: ApiKey) => k.Id === session.me?.Thumbprint;

  function close() {
    dialog = null;
    onChange();
  }

  async function revoke(k: ApiKey) {
    await del("admin/api-keys", { query: { id: k.Id } });
    notifySuccess(`API key ${k.Account} / ${k.Name} revoked.`);
  }
</script>

<section class="card list" aria-label="API keys">
  <header>
    <h2>API keys</h2>
    <span class="soft small">For programs and people without certificates</span>
  </header>
  {#if accounts.length > 0}
    <div class="scroll">
      <table class="plain">
        <thead>
          <tr>
            <th>Account</th><th>Key</th><th>Clearance</th><th>Databases</th><th>Last used</th><th>Expires</th>
            <th><span class="hidden-text">Actions</span></th>
          </tr>
        </thead>
        {#each accounts.slice(0, VISIBLE_MAX) as [account, keys] (account)}
          <tbody>
            {#each keys as k, i (k.Id)}
              {@const name = `${account} / ${k.Name}`}
              <tr>
                {#if i === 0}<td class="name account" rowspan={keys.length}><b>{account}</b></td>{/if}
                <td class="name">
                  {k.Name}
                  {#if isOwn(k)}<span class="tag">You</span>{/if}
                  <div class="soft small created" title="ID {k.Id}">Created {formatAgo(k.CreatedAt)}</div>
                </td>
                <td>{CLEARANCES[k.SecurityClearance]}</td>
                <td><GrantedDatabases grant={k} /></td>
                <td title={k.LastUsed && formatTime(k.LastUsed)}>{k.LastUsed ? formatAgo(k.LastUsed) : "Never"}</td>
                <td><Expires item={k} /></td>
                <td class="actions">
                  {#if mayManage(k.SecurityClearance)}
                    <button class="button bare" aria-label="Edit {name}" onclick={() => (dialog = { to: "edit", k })}>Edit</button>
                    <button class="button bare" aria-label="Replace {name}" onclick={() => (dialog = { to: "replace", k })}>Replace</button>
                    <button class="button bare danger" aria-label="Revoke {name}" onclick={() => (dialog = { to: "revoke", k })}>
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
    {#if accounts.length > VISIBLE_MAX}<p class="soft">
        And {pluralize(accounts.length - VISIBLE_MAX, "more account")}. Use the filter to find one.
      </p>{/if}
  {:else}
    <p class="soft">{filter ? "No API keys match." : "No API keys yet. Create one for a program, or to sign in without a certificate."}</p>
  {/if}
</section>

{#if dialog?.to === "edit"}
  <EditCredential credential={dialog.k} {close} />
{:else if dialog?.to === "replace"}
  <NewKey replacing={dialog.k} accounts={[]} {close} />
{:else if dialog}
  {@const { k } = dialog}
  <Confirm title="Revoke {k.Account} / {k.Name}?" confirmLabel="Revoke key" onConfirm={() => revoke(k)} {close}>
    <p>
      Programs and Studio sessions with this key lose access to all nodes.
      {k.LastUsed ? `It was last used ${formatAgo(k.LastUsed)}.` : "No use has been recorded."}
    </p>
    {#if isOwn(k)}<p class="warn">You are signed in with this key.</p>{/if}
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
