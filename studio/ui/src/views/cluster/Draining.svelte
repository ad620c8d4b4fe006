<!-- Shows the progress of draining a node. -->
<script lang="ts">
  import { del, messageOf } from "../../lib/api";
  import { done, problem } from "../../lib/notices.svelte";
  import { Polled } from "../../lib/polled.svelte";
  import { may } from "../../lib/session.svelte";
  import { sentence } from "./cluster";
  import Note from "./Note.svelte";

  let { tag }: { tag: string } = $props();

  const drain = new Polled<{ SafeToStop: boolean; Waiting: string[]; Warnings: string[] }>(
    "admin/cluster/drain",
    () => ({ nodeTag: tag }),
    1000,
  );

  async function end() {
    const nodeTag = tag; // the component may be destroyed before the response arrives
    try {
      await del("admin/cluster/drain", { query: { nodeTag } });
      done(`Node ${nodeTag} resumed.`);
    } catch (e) {
      problem(e, `Couldn't resume node ${nodeTag}`);
    }
  }
</script>

<Note title={drain.value?.SafeToStop && !drain.failure ? `Node ${tag} is safe to stop` : `Don't stop node ${tag} yet`}>
  {#if drain.failure}<p class="bad">{messageOf(drain.failure)}</p>
  {:else if drain.value}
    {#each drain.value.Waiting as text, i (i)}<p class="soft">{sentence(text)}</p>
    {:else}<p class="soft">It stays out of service until you resume it, also after a restart.</p>{/each}
    {#each drain.value.Warnings as text, i (i)}<p class="warn">{sentence(text)}</p>{/each}
  {/if}
  {#snippet action()}
    {#if may("cluster admin")}<button class="button" onclick={end}>Resume node {tag}</button>{/if}
  {/snippet}
</Note>
