<!--
  A dialog that creates a join token and shows the command that adds a node with it. The token is
  shown only here, once.
-->
<script lang="ts">
  import { post } from "../../lib/api";
  import { left, within, type JoinToken } from "./access";
  import Form from "../../components/Form.svelte";
  import Secret from "./Secret.svelte";

  let { title = "New join token", close }: { title?: string; close: () => void } = $props();

  let name = $state("");
  let watcher = $state(false);
  let seconds = $state(3600);
  let uses = $state<number | null>(null);
  let made = $state.raw<JoinToken & { Command: string }>();

  async function create() {
    const body = { Name: name.trim() || undefined, Role: watcher ? "Watcher" : "Member", ValidForSec: seconds, MaxUses: uses ?? undefined };
    made = await post("admin/join-tokens", { body });
  }
</script>

{#if made}
  <Secret {title} text={made.Command} what="command" {close}>
    <p><b>Run this on the new machine.</b> The token is shown only once, and expires {within(left(made.NotAfter))}.</p>
  </Secret>
{:else}
  <Form {title} act="Create join token" send={create} {close}>
    <p class="soft">A node joins a secured cluster with a token. You get the command to run on the new machine.</p>
    <label class="field">
      <span>Token name (optional)</span><input class="input" bind:value={name} maxlength="64" autocomplete="off" />
    </label>
    <label class="field">
      <span>Valid for</span>
      <select class="input" bind:value={seconds}>
        <option value={600}>10 minutes</option>
        <option value={3600}>1 hour</option>
        <option value={86_400}>1 day</option>
      </select>
    </label>
    <label class="field">
      <span>Number of nodes</span>
      <input class="input" type="number" min="1" step="1" placeholder="No limit" bind:value={uses} />
    </label>
    <label class="check"><input type="checkbox" bind:checked={watcher} /> Watcher: holds databases, but does not vote</label>
  </Form>
{/if}
