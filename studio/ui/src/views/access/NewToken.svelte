<!--
  A dialog that creates a join token and shows the command that adds a node with it. The token is
  shown only here, once.
-->
<script lang="ts">
  import { post } from "../../lib/api";
  import { msUntil, formatTimeLeft, type JoinToken } from "./access";
  import FormDialog from "../../components/FormDialog.svelte";
  import SecretDialog from "./SecretDialog.svelte";

  let { title = "New join token", close }: { title?: string; close: () => void } = $props();

  let name = $state("");
  let isWatcher = $state(false);
  let validSeconds = $state(3600);
  let maxUses = $state<number | null>(null);
  let token = $state.raw<JoinToken & { Command: string }>();

  async function create() {
    const body = {
      Name: name.trim() || undefined,
      Role: isWatcher ? "Watcher" : "Member",
      ValidForSec: validSeconds,
      MaxUses: maxUses ?? undefined,
    };
    token = await post("admin/join-tokens", { body });
  }
</script>

{#if token}
  <SecretDialog {title} text={token.Command} noun="command" {close}>
    <p><b>Run this on the new machine.</b> The token is shown only once, and expires {formatTimeLeft(msUntil(token.NotAfter))}.</p>
  </SecretDialog>
{:else}
  <FormDialog {title} submitLabel="Create join token" onSubmit={create} {close}>
    <p class="muted">A node joins a secured cluster with a token. You get the command to run on the new machine.</p>
    <label class="field">
      <span>Token name (optional)</span><input class="input" bind:value={name} maxlength="64" autocomplete="off" />
    </label>
    <label class="field">
      <span>Valid for</span>
      <select class="input" bind:value={validSeconds}>
        <option value={600}>10 minutes</option>
        <option value={3600}>1 hour</option>
        <option value={86_400}>1 day</option>
      </select>
    </label>
    <label class="field">
      <span>Number of nodes</span>
      <input class="input" type="number" min="1" step="1" placeholder="No limit" bind:value={maxUses} />
    </label>
    <label class="checkbox-label"><input type="checkbox" bind:checked={isWatcher} /> Watcher: holds databases, but does not vote</label>
  </FormDialog>
{/if}
