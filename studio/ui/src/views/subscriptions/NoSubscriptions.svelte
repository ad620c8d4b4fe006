<!-- The empty state of a database without subscriptions. It explains what they are for. -->
<script lang="ts">
  import { quoteRql } from "../../lib/rql";
  import { may } from "../../lib/session.svelte";
  import { currentDatabase } from "../../lib/state.svelte";
  import Copyable from "../access/Copyable.svelte";
  import { exampleCollection } from "./draft";
  import { defaultTarget, watchCommand } from "./snippets";

  const collection = $derived(exampleCollection(currentDatabase.collections));
  const query = $derived(`from ${/^[A-Za-z_]\w*$/.test(collection) ? collection : quoteRql(collection)}`);
</script>

<section>
  <h2>No subscriptions yet</h2>
  <p class="muted">
    A subscription sends the documents that match a query to your program: first those that exist, then each one that changes. The server
    remembers what you have acknowledged, so you miss nothing while your program or a node is down.
  </p>
  <ol>
    <li><b>Write a query</b>, such as <code>{query}</code>, and test it on your documents.</li>
    <li><b>Connect a worker</b> in Go, Node.js or curl, or let the server call a webhook.</li>
    <li><b>Turn on retries</b> to use it as a queue. Documents that keep failing become dead letters, which you can retry here.</li>
  </ol>
  {#if may("write")}
    <p class="muted">To watch documents arrive in a terminal:</p>
    <Copyable text={watchCommand(defaultTarget(), query)} noun="command" />
  {:else}
    <p class="muted">Creating a subscription requires write access.</p>
  {/if}
</section>

<style>
  section {
    display: grid;
    gap: 8px;
    max-width: 720px;
  }
  ol {
    display: grid;
    gap: 6px;
    margin: 4px 0;
    padding-left: 20px;
  }
</style>
