<!--
  Lists the accesses of a hub, which determine the sinks that may connect to it. An access is a
  registered certificate with its allowed paths: the document IDs and ID prefixes that a sink with
  this certificate may replicate.
-->
<script lang="ts">
  import Confirm from "../../components/Confirm.svelte";
  import Pager from "../../components/Pager.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { del } from "../../lib/api";
  import { parseTimestamp, formatTime } from "../../lib/format";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import Card from "../subscriptions/Card.svelte";
  import { apiPath, type Definition } from "../tasks/draft.svelte";

  import EditAccess from "./EditAccess.svelte";
  import { parseMode, type Access } from "./replication";

  let { hub }: { hub: Definition } = $props();

  const PAGE_SIZE = 25;
  // The API route of the accesses; unrelated to allowed paths.
  const path = apiPath("admin/tasks/pull-replication/hub/access");

  let start = $state(0);
  // Set while the dialog is open; original is missing for a new access.
  let editing = $state.raw<{ original?: Access } | null>(null);
  let revoking = $state.raw<Access | null>(null);

  const polled = new PolledResource<{ Results: Access[] }>(path, () => ({ name: hub.Name }), 10_000);
  const accesses = $derived(polled.value?.Results ?? []);

  // isLimited reports whether an access may replicate only its allowed paths. That is so for all
  // accesses of a hub that has WithFiltering set, and on any hub for an access that has a path.
  const isLimited = (access: Access) => hub.WithFiltering || access.AllowedHubToSinkPaths?.length || access.AllowedSinkToHubPaths?.length;
  const pathsText = (access: Access, paths: string[] | null) => (isLimited(access) ? paths?.join(", ") || "Nothing" : "Everything");

  async function revoke({ Name, Thumbprint }: Access) {
    await del(path, { query: { name: hub.Name, thumbprint: Thumbprint } });
    notifySuccess(`${Name} revoked.`);
    start = 0;
    await polled.refresh();
  }
</script>

<Card title="Accesses">
  {#snippet tools()}<button class="button" onclick={() => (editing = {})}>New access</button>{/snippet}
  {#if polled.failure}<ErrorMessage error={polled.failure} />{/if}
  {#if accesses.length > 0}
    <HorizontalScroll>
      <table class="data-table">
        <thead>
          <tr>
            <th>Name</th><th>From hub to sink</th><th>From sink to hub</th><th>Expires</th><th>
              <span class="visually-hidden">Actions</span>
            </th>
          </tr>
        </thead>
        <tbody>
          {#each accesses.slice(start, start + PAGE_SIZE) as access (access.Thumbprint)}
            <tr>
              <td>
                <b>{access.Name}</b>
                <div class="muted small mono" title={access.Thumbprint}>{access.Thumbprint.slice(0, 12)}</div>
              </td>
              <td>{parseMode(hub.Mode).toSink ? pathsText(access, access.AllowedHubToSinkPaths) : "Nothing"}</td>
              <td>{parseMode(hub.Mode).toHub ? pathsText(access, access.AllowedSinkToHubPaths) : "Nothing"}</td>
              <td class={{ error: parseTimestamp(access.NotAfter) < polled.receivedAt }}>{formatTime(access.NotAfter).slice(0, 10)}</td>
              <td class="row-actions">
                <button class="button ghost" aria-label="Edit {access.Name}" onclick={() => (editing = { original: access })}>Edit</button>
                <button class="button ghost danger" aria-label="Revoke {access.Name}" onclick={() => (revoking = access)}>Revoke</button>
              </td>
            </tr>
          {/each}
        </tbody>
      </table>
    </HorizontalScroll>
    <Pager label="accesses" {start} size={PAGE_SIZE} total={accesses.length} onMove={(to) => (start = to)} />
  {:else if polled.value}
    <p class="muted">No accesses yet. An access is a certificate that lets one sink connect to this hub, and nothing else.</p>
  {/if}
</Card>

{#if editing}<EditAccess {hub} {path} original={editing.original} onSaved={polled.refresh} close={() => (editing = null)} />{/if}
{#if revoking}
  <Confirm title="Revoke {revoking.Name}?" confirmLabel="Revoke access" onConfirm={() => revoke(revoking!)} close={() => (revoking = null)}>
    <p>Sinks with this certificate are disconnected. They keep the documents that they have.</p>
  </Confirm>
{/if}
