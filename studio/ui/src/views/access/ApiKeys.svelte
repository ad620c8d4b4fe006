<!--
  The API keys, grouped by account. An account has several keys while its programs switch from one
  to the next.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import Rights from "../../components/Rights.svelte";
  import { del } from "../../lib/api";
  import { ago, many, time } from "../../lib/format";
  import { CLEARANCES } from "../../lib/grants";
  import { done } from "../../lib/notices.svelte";
  import { mayManage, session } from "../../lib/session.svelte";
  import { isSoon, SHOWN, type ApiKey } from "./access";
  import Edit from "./Edit.svelte";
  import Expires from "./Expires.svelte";
  import NewKey from "./NewKey.svelte";

  let { list, filter, changed }: { list: ApiKey[]; filter: string; changed: () => void } = $props();

  let asking = $state.raw<{ to: "edit" | "replace" | "revoke"; k: ApiKey } | null>(null);

  const accounts = $derived.by(() => {
    const found = new Map<string, ApiKey[]>();
    for (const k of [...list].sort((a, b) => a.Account.localeCompare(b.Account) || b.CreatedAt.localeCompare(a.CreatedAt))) {
      if (`${k.Account} ${k.Name} ${k.Id}`.toLowerCase().includes(filter)) found.set(k.Account, [...(found.get(k.Account) ?? []), k]);
    }
    const urgent = (keys: ApiKey[]) => Number(keys.some((k) => isSoon(k.NotAfter)));
    return [...found].sort(([, a], [, b]) => urgent(b) - urgent(a));
  });

  const isOwn = (k: ApiKey) => k.Id === session.me?.Thumbprint;

  function close() {
    asking = null;
    changed();
  }

  async function revoke(k: ApiKey) {
    await del("admin/api-keys", { query: { id: k.Id } });
    done(`API key ${k.Account} / ${k.Name} revoked.`);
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
        {#each accounts.slice(0, SHOWN) as [account, keys] (account)}
          <tbody>
            {#each keys as k, i (k.Id)}
              {@const name = `${account} / ${k.Name}`}
              <tr>
                {#if i === 0}<td class="name account" rowspan={keys.length}><b>{account}</b></td>{/if}
                <td class="name">
                  {k.Name}
                  {#if isOwn(k)}<span class="tag">You</span>{/if}
                  <div class="soft small created" title="ID {k.Id}">Created {ago(k.CreatedAt)}</div>
                </td>
                <td>{CLEARANCES[k.SecurityClearance]}</td>
                <td><Rights grant={k} /></td>
                <td title={k.LastUsed && time(k.LastUsed)}>{k.LastUsed ? ago(k.LastUsed) : "Never"}</td>
                <td><Expires of={k} /></td>
                <td class="actions">
                  {#if mayManage(k.SecurityClearance)}
                    <button class="button bare" aria-label="Edit {name}" onclick={() => (asking = { to: "edit", k })}>Edit</button>
                    <button class="button bare" aria-label="Replace {name}" onclick={() => (asking = { to: "replace", k })}>Replace</button>
                    <button class="button bare danger" aria-label="Revoke {name}" onclick={() => (asking = { to: "revoke", k })}>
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
    {#if accounts.length > SHOWN}<p class="soft">And {many(accounts.length - SHOWN, "more account")}. Use the filter to find one.</p>{/if}
  {:else}
    <p class="soft">{filter ? "No API keys match." : "No API keys yet. Create one for a program, or to sign in without a certificate."}</p>
  {/if}
</section>

{#if asking?.to === "edit"}
  <Edit of={asking.k} {close} />
{:else if asking?.to === "replace"}
  <NewKey old={asking.k} accounts={[]} {close} />
{:else if asking}
  {@const { k } = asking}
  <Confirm title="Revoke {k.Account} / {k.Name}?" act="Revoke key" yes={() => revoke(k)} {close}>
    <p>
      Programs and Studio sessions with this key lose access to all nodes.
      {k.LastUsed ? `It was last used ${ago(k.LastUsed)}.` : "No use has been recorded."}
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
