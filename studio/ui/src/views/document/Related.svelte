<!-- Lists the documents whose IDs appear in this document. -->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import { isAborted, of, post } from "../../lib/api";
  import { link } from "../../lib/router.svelte";
  import type { Draft } from "./draft.svelte";

  let { draft }: { draft: Draft } = $props();

  const MOST = 500; // the most IDs to look up

  let list = $state.raw<{ id: string; path: string; collection: string }[] | null>(null);
  let failure = $state<unknown>(null);

  // candidateIds yields every string that could be a document ID, with its path.
  function* texts(value: unknown, path = ""): Generator<[string, string]> {
    if (typeof value === "string") {
      if (value.length <= 512 && /^\S*[/-]\S*$/.test(value)) yield [value, path];
    } else if (value && typeof value === "object") {
      for (const [name, one] of Object.entries(value)) {
        if (name !== "@metadata") yield* texts(one, Array.isArray(value) ? `${path}[]` : path ? `${path}.${name}` : name);
      }
    }
  }

  $effect(() => {
    const paths = new Map([...texts(JSON.parse(draft.stored?.text || "{}"))].reverse().slice(-MOST));
    if (paths.size === 0) {
      list = [];
      return;
    }
    const stop = new AbortController();
    post(of(draft.db, "docs"), { query: { metadataOnly: true }, body: { Ids: [...paths.keys()] }, signal: stop.signal }).then(
      ({ Results }) => {
        list = Results.filter(Boolean)
          .map(({ "@metadata": m }: any) => ({ id: m["@id"], path: paths.get(m["@id"]) ?? "", collection: m["@collection"] ?? "" }))
          .reverse();
      },
      (e) => isAborted(e) || (failure = e),
    );
    return () => stop.abort();
  });
</script>

{#if failure}<Problem error={failure} />{/if}
<table class="plain">
  <tbody>
    {#each list ?? [] as r (r.id)}
      <tr>
        <td><a href={link("document", { id: r.id })}>{r.id}</a></td>
        <td class="soft">{r.path}</td>
      </tr>
    {/each}
  </tbody>
</table>
{#if list?.length === 0}<p class="soft">This document doesn't reference other documents.</p>{/if}

<style>
  td {
    overflow-wrap: anywhere;
  }
  p {
    padding: 12px 14px;
  }
</style>
