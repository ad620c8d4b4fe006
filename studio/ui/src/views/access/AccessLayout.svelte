<!-- The layout of the access views. On an unsecured node, it shows how to secure the node. -->
<script lang="ts">
  import type { Snippet } from "svelte";
  import LockOpen from "@lucide/svelte/icons/lock-open";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { exposureWarning } from "../../lib/exposure";
  import { manualLink } from "../../lib/manual";
  import { countNodes } from "../databases/replicas";
  import { session } from "../../lib/session.svelte";
  import Copyable from "./Copyable.svelte";

  // missingFeature names what the view shows, for the message that an unsecured node lacks it. On a
  // secured node it has no effect. If it is empty, the view is shown on an unsecured node too.
  let { missingFeature, children }: { missingFeature: string; children: Snippet } = $props();

  const me = $derived(session.me!);
</script>

<div class="view">
  {#if me.Secured || !missingFeature}
    {#if me.Secured && me.UnsecuredUrls?.length}
      <p class="http-warning">
        To close {me.UnsecuredUrls.join(" and ")}, move its clients to https, remove it from <code>ServerUrl</code>, and restart the node.
      </p>
    {/if}
    {@render children()}
  {:else}
    <section class="unsecured">
      <LockOpen size={30} />
      <h2>This server is open to everyone {exposureWarning(me) ? "who can reach it" : "on this machine"}</h2>
      <p class="muted">It has no TLS and no sign-in, so it has no {missingFeature}.</p>
      {#await countNodes() then nodeCount}
        {#if nodeCount > 1}
          <p>This cluster has {nodeCount} nodes. Secured and unsecured nodes can't work together, so secure it in this order:</p>
          <ol>
            <li>Back up your databases. Give each of them a replica on this node, and wait until it is a member.</li>
            <li>Remove the other nodes from the cluster, and stop them.</li>
            <li>Restart this node on the same data directory with the command below.</li>
            <li>Start the other nodes with empty data directories and the join command that this node prints.</li>
            <li>Add their replicas again.</li>
          </ol>
        {:else}
          <p>To secure it, restart it on the same data directory with these options:</p>
        {/if}
        <Copyable text="rookery serve --secure --ServerUrl=https://0.0.0.0:8080" noun="command" />
      {:catch error}
        <ErrorMessage {error} />
      {/await}
      <p class="muted">
        Your databases stay. The server creates the first administrator's certificate, <code>certificates/admin.pfx</code> in its data
        directory, and prints the command that adds another node. Import that file into your browser, and open the Studio with https. The
        <a href={manualLink("operate/security.md#secure-an-existing-server")}>manual</a> has the details.
      </p>
    </section>
  {/if}
</div>

<style>
  .http-warning {
    padding: 8px 16px;
    border-bottom: 1px solid var(--border);
  }
  .unsecured {
    display: grid;
    gap: 14px;
    max-width: 720px;
    padding: 10vh 32px;
    overflow: auto;
  }
  h2 {
    font-size: 20px;
  }

  /* Styles for the lists in all access views. */
  .view :global(.list) {
    margin-bottom: 12px;
    padding: 0;
  }
  .view :global(.list > header) {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    justify-content: space-between;
    gap: 2px 12px;
    padding: 12px 12px 4px;
  }
  .view :global(.list > p) {
    padding: 6px 12px 12px;
  }
  .view :global(.list .scroll) {
    position: relative;
    overflow-x: auto;
  }
  .view :global(.list td) {
    padding-block: 5px;
  }
  .view :global(.list tbody:last-child tr:last-child td) {
    border-bottom: 0;
  }
  .view :global(.list .name) {
    min-width: 120px;
    overflow-wrap: anywhere;
  }
  .view :global(.list .actions) {
    padding-right: 4px;
    text-align: right;
    white-space: nowrap;
  }
  .view :global(.list .actions .button) {
    padding: 0 6px;
  }
</style>
