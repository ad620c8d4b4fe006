<!-- The tokens with which new nodes join the cluster. Only cluster administrators see them. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { del } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import type { JoinToken } from "./access";
  import Expires from "./Expires.svelte";
  import { Polled } from "../../lib/polled.svelte";

  let { filter }: { filter: string } = $props();

  const tokens = new Polled<{ Results: JoinToken[] }>("admin/join-tokens");
  export const refresh = tokens.refresh;

  let revoking = $state.raw<JoinToken | null>(null);

  const nameOf = (t: JoinToken) => t.Name || t.Id;
  const found = $derived(tokens.value?.Results.filter((t) => nameOf(t).toLowerCase().includes(filter)));

  async function revoke(t: JoinToken) {
    await del("admin/join-tokens", { query: { id: t.Id } });
    notifySuccess(`Join token ${nameOf(t)} revoked.`);
    await refresh();
  }
</script>

<section class="card list" aria-label="Join tokens">
  <header>
    <h2>Join tokens</h2>
    <span class="soft small">For new nodes</span>
  </header>
  {#if tokens.failure}<ErrorMessage error={tokens.failure} />{/if}
  {#if found?.length}
    <div class="scroll">
      <table class="plain">
        <thead>
          <tr>
            <th>Token</th><th>Role</th><th>Created by</th><th>Uses</th><th>Expires</th><th><span class="hidden-text">Actions</span></th>
          </tr>
        </thead>
        <tbody>
          {#each found as t (t.Id)}
            <tr>
              <td class="name" title="ID {t.Id}"><b>{nameOf(t)}</b></td>
              <td>{t.Role}</td>
              <td class="name">{t.CreatedBy || "–"}</td>
              <td>{t.MaxUses ? `${t.Uses} of ${t.MaxUses}` : `${t.Uses}, no limit`}</td>
              <td><Expires item={t} noWarning /></td>
              <td class="actions">
                <button class="button bare danger" aria-label="Revoke {nameOf(t)}" onclick={() => (revoking = t)}>Revoke</button>
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
  {:else if found}
    <p class="soft">{filter ? "No join tokens match." : "No join tokens. Create one to add a node."}</p>
  {/if}
</section>

{#if revoking}
  {@const t = revoking}
  <Confirm title="Revoke {nameOf(t)}?" confirmLabel="Revoke token" onConfirm={() => revoke(t)} close={() => (revoking = null)}>
    <p>No more nodes can join with this token. Nodes that have already joined stay in the cluster.</p>
  </Confirm>
{/if}
