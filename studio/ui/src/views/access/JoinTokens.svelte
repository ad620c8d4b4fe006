<!-- The tokens with which new nodes join the cluster. Only cluster administrators see them. -->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { del } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import type { JoinToken } from "./access";
  import Expires from "./Expires.svelte";
  import { PolledResource } from "../../lib/polled.svelte";

  // filter is the search text, in lower case.
  let { filter }: { filter: string } = $props();

  const tokens = new PolledResource<{ Results: JoinToken[] }>("admin/join-tokens");
  export const refresh = tokens.refresh;

  let revoking = $state.raw<JoinToken | null>(null); // the token in the open confirmation dialog

  const displayName = (token: JoinToken) => token.Name || token.Id;
  const matching = $derived(tokens.value?.Results.filter((token) => displayName(token).toLowerCase().includes(filter)));

  async function revoke(token: JoinToken) {
    await del("admin/join-tokens", { query: { id: token.Id } });
    notifySuccess(`Join token ${displayName(token)} revoked.`);
    await refresh();
  }
</script>

<section class="card list" aria-label="Join tokens">
  <header>
    <h2>Join tokens</h2>
    <span class="muted small">For new nodes</span>
  </header>
  {#if tokens.failure}<ErrorMessage error={tokens.failure} />{/if}
  {#if matching?.length}
    <div class="scroll">
      <table class="data-table">
        <thead>
          <tr>
            <th>Token</th><th>Role</th><th>Created by</th><th>Uses</th><th>Expires</th><th><span class="visually-hidden">Actions</span></th>
          </tr>
        </thead>
        <tbody>
          {#each matching as token (token.Id)}
            <tr>
              <td class="name" title="ID {token.Id}"><b>{displayName(token)}</b></td>
              <td>{token.Role}</td>
              <td class="name">{token.CreatedBy || "–"}</td>
              <td>{token.MaxUses ? `${token.Uses} of ${token.MaxUses}` : `${token.Uses}, no limit`}</td>
              <td><Expires item={token} noWarning /></td>
              <td class="actions">
                <button class="button ghost danger" aria-label="Revoke {displayName(token)}" onclick={() => (revoking = token)}>
                  Revoke
                </button>
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
  {:else if matching}
    <p class="muted">{filter ? "No join tokens match." : "No join tokens. Create one to add a node."}</p>
  {/if}
</section>

{#if revoking}
  {const token = $derived(revoking)}
  <Confirm title="Revoke {displayName(token)}?" confirmLabel="Revoke token" onConfirm={() => revoke(token)} close={() => (revoking = null)}>
    <p>No more nodes can join with this token. Nodes that have already joined stay in the cluster.</p>
  </Confirm>
{/if}
