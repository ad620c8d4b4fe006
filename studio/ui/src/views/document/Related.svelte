<!-- Lists the documents whose IDs appear in this document. -->
<script lang="ts">
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { isAborted, databasePath, post } from "../../lib/api";
  import { link } from "../../lib/router.svelte";
  import type { Draft } from "./draft.svelte";

  let { draft }: { draft: Draft } = $props();

  const IDS_MAX = 500; // the maximum number of IDs to look up

  let related = $state.raw<{ id: string; path: string; collection: string }[] | null>(null);
  let failure = $state<unknown>(null);

  // candidateIds yields every string in value that looks like a document ID, with its path. Such a
  // string has no whitespace, contains a slash or a hyphen, and is within the server's limit of 512
  // for the length of an ID.
  function* candidateIds(value: unknown, path = ""): Generator<[string, string]> {
    if (typeof value === "string") {
      if (value.length <= 512 && /^\S*[/-]\S*$/.test(value)) yield [value, path];
    } else if (value && typeof value === "object") {
      for (const [name, item] of Object.entries(value)) {
        if (name !== "@metadata") yield* candidateIds(item, Array.isArray(value) ? `${path}[]` : path ? `${path}.${name}` : name);
      }
    }
  }

  $effect(() => {
    // paths maps the first IDS_MAX candidates to their paths. A Map keeps the last value for a key,
    // so the list is reversed to keep the first path of a repeated ID. The results are reversed
    // back into the order of the document.
    const paths = new Map([...candidateIds(JSON.parse(draft.stored?.text || "{}"))].reverse().slice(-IDS_MAX));
    if (paths.size === 0) {
      related = [];
      return;
    }
    const controller = new AbortController();
    post(databasePath(draft.db, "docs"), {
      query: { metadataOnly: true },
      body: { Ids: [...paths.keys()] },
      signal: controller.signal,
    }).then(
      ({ Results }) => {
        related = Results.filter(Boolean)
          .map(({ "@metadata": m }: any) => ({ id: m["@id"], path: paths.get(m["@id"]) ?? "", collection: m["@collection"] ?? "" }))
          .reverse();
      },
      (e) => isAborted(e) || (failure = e),
    );
    return () => controller.abort();
  });
</script>

{#if failure}<ErrorMessage error={failure} />{/if}
<table class="data-table">
  <tbody>
    {#each related ?? [] as r (r.id)}
      <tr>
        <td><a href={link("document", { id: r.id })}>{r.id}</a></td>
        <td class="muted">{r.path}</td>
      </tr>
    {/each}
  </tbody>
</table>
{#if related?.length === 0}<p class="muted">This document doesn't reference other documents.</p>{/if}

<style>
  td {
    overflow-wrap: anywhere;
  }
  p {
    padding: 12px 14px;
  }
</style>
