<!-- Configures which documents are compressed with dictionaries, and shows the savings. -->
<script lang="ts">
  import AddCollection from "../../components/AddCollection.svelte";
  import ConfigurationForm from "../../components/ConfigurationForm.svelte";
  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import HorizontalScroll from "../../components/HorizontalScroll.svelte";
  import { databasePath } from "../../lib/api";
  import { Configuration } from "../../lib/configuration.svelte";
  import { formatBytes, formatCount } from "../../lib/format";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import { currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";

  // Stored is the compression configuration in the server's format.
  interface Stored {
    Collections?: string[] | null;
    CompressAllCollections?: boolean;
    CompressRevisions?: boolean;
  }

  interface Sizes {
    Name: string;
    CountOfDocuments: number;
    DocumentsSize: { SizeInBytes: number };
    DocumentsSizeBeforeCompression: { SizeInBytes: number };
  }

  const configuration = new Configuration({
    path: "documents-compression",
    toDraft: (stored: Stored | null) => ({
      ...stored,
      Collections: [...(stored?.Collections ?? [])].sort(),
      CompressAllCollections: stored?.CompressAllCollections ?? false,
      // If nothing is configured, the server compresses revisions.
      CompressRevisions: stored === null || (stored.CompressRevisions ?? false),
    }),
    toStored: (draft) => draft,
  });
  const sizes = new PolledResource<{ Collections: Record<string, Sizes> }>(
    databasePath(currentRoute.database, "collections/stats/detailed"),
  );
  // The collections that the user has added by name, and that may have no documents yet.
  let addedCollections = $state<string[]>([]);

  const sameName = (a: string, b: string) => a.toLowerCase() === b.toLowerCase();

  // Collections that have documents come first, then collections that are only named in the
  // configuration. The system collection @hilo, which tracks the ID ranges of clients, is skipped.
  const rows = $derived.by(() => {
    const list: { name: string; sizes?: Sizes }[] = Object.values(sizes.value?.Collections ?? {})
      .filter((s) => s.Name !== "@hilo")
      .map((s) => ({ name: s.Name, sizes: s }))
      .sort((a, b) => a.name.localeCompare(b.name));
    for (const name of [...(configuration.stored?.Collections ?? []), ...addedCollections])
      if (!list.some((row) => sameName(row.name, name))) list.push({ name });
    return list;
  });

  function setCompressed(name: string, enabled: boolean) {
    configuration.draft!.Collections = [
      ...configuration.draft!.Collections.filter((n) => !sameName(n, name)),
      ...(enabled ? [name] : []),
    ].sort();
  }

  function savings({ DocumentsSize: after, DocumentsSizeBeforeCompression: before }: Sizes) {
    const percent = Math.round(100 * (1 - after.SizeInBytes / before.SizeInBytes));
    return percent > 0 ? `${percent}%` : "–";
  }

  async function save() {
    if (await configuration.save()) notifySuccess("Compression saved. It applies to each document the next time it is written.");
  }
</script>

<ConfigurationForm {configuration} {save}>
  {const draft = $derived(configuration.draft!)}
  <section>
    <h2>Document compression</h2>
    <p class="muted">
      The server trains a dictionary on similar documents and compresses each of them with it. This saves disk space and costs some CPU
      time. Existing documents stay as they are until they are written again.
    </p>
    <label class="checkbox-label"><input type="checkbox" bind:checked={draft.CompressRevisions} /> Compress revisions</label>
    <label class="checkbox-label">
      <input type="checkbox" bind:checked={draft.CompressAllCollections} /> Compress all collections, including new ones
    </label>
  </section>
  <section>
    <h2>Collections</h2>
    {#if sizes.failure}<ErrorMessage error={sizes.failure} />{/if}
    {#if rows.length}
      <HorizontalScroll card>
        <table class="data-table" aria-label="Collections">
          <thead>
            <tr>
              <th>Compress</th><th class="number">Documents</th><th class="number">Uncompressed</th><th class="number">Stored</th>
              <th class="number">Savings</th>
            </tr>
          </thead>
          <tbody>
            {#each rows as { name, sizes } (name)}
              <tr>
                <td>
                  <label class="checkbox-label">
                    <input
                      type="checkbox"
                      disabled={draft.CompressAllCollections}
                      checked={draft.CompressAllCollections || draft.Collections.some((n) => sameName(n, name))}
                      onchange={(e) => setCompressed(name, e.currentTarget.checked)}
                    />
                    {name}
                  </label>
                </td>
                <td class="number">{formatCount(sizes?.CountOfDocuments ?? 0)}</td>
                <td class="number">{formatBytes(sizes?.DocumentsSizeBeforeCompression.SizeInBytes ?? 0)}</td>
                <td class="number">{formatBytes(sizes?.DocumentsSize.SizeInBytes ?? 0)}</td>
                <td class="number">{sizes ? savings(sizes) : "–"}</td>
              </tr>
            {/each}
          </tbody>
        </table>
      </HorizontalScroll>
      <p class="muted small">Most other documents are compressed too, with a faster method that saves less.</p>
    {:else if sizes.value}
      <p class="muted">No collections yet. You can choose one before it has documents.</p>
    {/if}
    {#if may("admin") && !draft.CompressAllCollections}
      <AddCollection existing={rows.map((row) => row.name)} add={(name) => (addedCollections.push(name), setCompressed(name, true))} />
    {/if}
  </section>
</ConfigurationForm>
