<!--
  Shows the progress of draining a node. A draining node gives up the leadership, its tasks and its
  clients, so that it can be stopped safely.
-->
<script lang="ts">
  import { del, errorMessage } from "../../lib/api";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { may } from "../../lib/session.svelte";
  import { toSentence } from "./cluster";
  import NoticeCard from "./NoticeCard.svelte";

  let { tag }: { tag: string } = $props();

  // Waiting lists the reasons why the node is not yet safe to stop. Warnings lists the consequences
  // of stopping it even when that is safe.
  const drain = new PolledResource<{ SafeToStop: boolean; Waiting: string[]; Warnings: string[] }>(
    "admin/cluster/drain",
    () => ({ nodeTag: tag }),
    1000,
  );

  async function resumeNode() {
    const nodeTag = tag; // the component may be destroyed before the response arrives
    try {
      await del("admin/cluster/drain", { query: { nodeTag } });
      notifySuccess(`Node ${nodeTag} resumed.`);
    } catch (e) {
      notifyError(e, `Couldn't resume node ${nodeTag}`);
    }
  }
</script>

<NoticeCard title={drain.value?.SafeToStop && !drain.failure ? `Node ${tag} is safe to stop` : `Don't stop node ${tag} yet`}>
  {#if drain.failure}<p class="error">{errorMessage(drain.failure)}</p>
  {:else if drain.value}
    {#each drain.value.Waiting as text, i (i)}<p class="muted">{toSentence(text)}</p>
    {:else}<p class="muted">It stays out of service until you resume it, also after a restart.</p>{/each}
    {#each drain.value.Warnings as text, i (i)}<p class="warning">{toSentence(text)}</p>{/each}
  {/if}
  {#snippet action()}
    {#if may("cluster admin")}<button class="button" onclick={resumeNode}>Resume node {tag}</button>{/if}
  {/snippet}
</NoticeCard>
