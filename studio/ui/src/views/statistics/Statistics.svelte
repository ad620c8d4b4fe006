<!-- The live statistics of a database: its contents and its activity. -->
<script lang="ts">
  import Problem from "../../components/Problem.svelte";
  import Sideways from "../../components/Sideways.svelte";
  import { get, of } from "../../lib/api";
  import { bytes, count, duration, many } from "../../lib/format";
  import { listen } from "../../lib/live";
  import { link, place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import Figures from "./Figures.svelte";

  const LOOK_MS = 1000;

  interface Progress {
    CountOfDocuments: number;
    LastEtag: number;
    WritesQueued: number;
    Indexes: { Name: string; State: string; Paused: boolean; Stale: boolean; Entries: number; Waiting: number; MappedPerSecond: number }[];
  }
  interface Collection {
    Name: string;
    CountOfDocuments: number;
    DocumentsSize: { SizeInBytes: number };
    DocumentsSizeBeforeCompression: { SizeInBytes: number };
    RevisionsSize: { SizeInBytes: number };
    TombstonesSize: { SizeInBytes: number };
  }
  interface Transaction {
    Environment: string;
    Kind: "Read" | "Write" | "Commit";
    Id: number;
    Count?: number;
    Age: number; // in milliseconds
    PagesHeld?: number;
  }
  interface Consumer {
    Name: string;
    Position: number;
    TombstonesHeldBack: number;
    Status: string;
  }

  let stats = $state.raw<Record<string, any> | null>(null);
  let collections = $state.raw<Collection[]>([]);
  let transactions = $state.raw<Transaction[]>([]);
  let consumers = $state.raw<Consumer[]>([]);
  let progress = $state.raw<Progress | null>(null);
  let failure = $state<unknown>(null);

  async function look(database: string) {
    try {
      const [all, sizes, open, feed] = await Promise.all([
        get(of(database, "stats/detailed")),
        get<{ Collections: Record<string, Collection> }>(of(database, "collections/stats/detailed")),
        may("admin", database)
          ? get<{ Environments: { Name: string; Transactions: Transaction[] }[] }>(of(database, "debug/txinfo"))
          : { Environments: [] },
        get<{ Consumers: Consumer[] }>(of(database, "debug/change-feed")),
      ]);
      stats = all;
      collections = Object.values(sizes.Collections).sort((a, b) => b.DocumentsSize.SizeInBytes - a.DocumentsSize.SizeInBytes);
      transactions = open.Environments.flatMap((e) => e.Transactions.map((t) => ({ ...t, Environment: e.Name })));
      consumers = feed.Consumers;
      failure = null;
    } catch (e) {
      failure = e;
    }
  }

  $effect(() => {
    const { database } = place;
    let timer: ReturnType<typeof setTimeout>;
    let over = false;
    const again = async () => {
      if (!document.hidden) await look(database);
      if (!over) timer = setTimeout(again, LOOK_MS);
    };
    void again();
    // Index progress changes faster than the rest, so it comes from a live feed.
    const feed = listen<Progress>(of(database, "stats/live"), { message: (told) => (progress = told) });
    return () => {
      over = true;
      clearTimeout(timer);
      feed.close();
    };
  });

  const size = (s: { SizeInBytes: number }) => bytes(s.SizeInBytes);
  const kinds = { Read: "Read", Write: "Write", Commit: "Committing" };
</script>

<div class="body">
  {#if failure}<Problem error={failure} />{/if}
  {#if stats}
    <div class="cards">
      <Figures
        title="Documents"
        figures={[
          ["Documents", count(progress?.CountOfDocuments ?? stats.CountOfDocuments), link("documents")],
          ["Revisions", count(stats.CountOfRevisionDocuments)],
          ["Attachments", count(stats.CountOfAttachments)],
          ["Counters", count(stats.CountOfCounterEntries)],
          ["Time series segments", count(stats.CountOfTimeSeriesSegments)],
          ["Conflicts", count(stats.CountOfDocumentsConflicts), link("conflicts")],
          ["Tombstones", count(stats.CountOfTombstones)],
        ]}
      />
      <Figures
        title="On disk"
        figures={[
          ["Total", size(stats.SizeOnDisk)],
          ["Data file", bytes(stats.Storage.DataFileBytes)],
          ["Journals", bytes(stats.Storage.JournalFileBytes)],
          ["Unflushed data", bytes(stats.Storage.UnflushedBytes)],
          ["Slow disk operations", count(stats.Storage.SlowIO)],
        ]}
      />
      <Figures
        title="Database state"
        figures={[
          ["Last etag", count(progress?.LastEtag ?? stats.LastDatabaseEtag)],
          ["Pending writes", count(progress?.WritesQueued ?? stats.NumberOfTransactionMergerQueueOperations)],
          ["Identities", count(stats.CountOfIdentities), link("identities")],
          ["Compare-exchange values", count(stats.CountOfCompareExchange), link("compare-exchange")],
          ["Database ID", stats.DatabaseId],
          ["Change vector", stats.DatabaseChangeVector || "–"],
        ]}
      />
    </div>

    <section>
      <h2>Collections</h2>
      <Sideways card>
        <table class="plain" aria-label="Collections">
          <thead>
            <tr>
              <th>Name</th>
              <th class="number">Documents</th>
              <th class="number">Size</th>
              <th class="number">Before compression</th>
              <th class="number">Revisions</th>
              <th class="number">Tombstones</th>
            </tr>
          </thead>
          <tbody>
            {#each collections as c (c.Name)}
              <tr>
                <td><a href={link("documents", { collection: c.Name })}>{c.Name}</a></td>
                <td class="number">{count(c.CountOfDocuments)}</td>
                <td class="number">{size(c.DocumentsSize)}</td>
                <td class="number">{size(c.DocumentsSizeBeforeCompression)}</td>
                <td class="number">{size(c.RevisionsSize)}</td>
                <td class="number">{size(c.TombstonesSize)}</td>
              </tr>
            {:else}
              <tr>
                <td colspan="6" class="soft">
                  No documents yet. {#if may("write")}<a href={link("document")}>Create the first one</a>.{/if}
                </td>
              </tr>
            {/each}
          </tbody>
        </table>
      </Sideways>
    </section>

    <section>
      <h2>Indexes</h2>
      <Sideways card>
        <table class="plain" aria-label="Indexes">
          <thead>
            <tr>
              <th>Name</th><th>State</th><th class="number">Entries</th><th class="number">To index</th><th class="number">
                Documents per second
              </th>
            </tr>
          </thead>
          <tbody>
            {#each progress?.Indexes ?? [] as i (i.Name)}
              <tr>
                <td><a href={link("index", { name: i.Name })}>{i.Name}</a></td>
                <td>
                  {#if i.State !== "Normal"}<span class="tag bad">{i.State}</span>
                  {:else if i.Paused}<span class="tag">Paused</span>
                  {:else if i.Stale}<span class="tag warn">Stale</span>
                  {:else}<span class="tag good">Up to date</span>{/if}
                </td>
                <td class="number">{count(i.Entries)}</td>
                <td class="number">{count(i.Waiting)}</td>
                <td class="number">{count(Math.round(i.MappedPerSecond))}</td>
              </tr>
            {:else}
              <tr><td colspan="5" class="soft">No indexes yet. Queries create the auto-indexes they need.</td></tr>
            {/each}
          </tbody>
        </table>
      </Sideways>
    </section>

    {#if may("admin")}<section>
        <h2>Open transactions</h2>
        <Sideways card>
          <table class="plain" aria-label="Open transactions">
            <thead><tr><th>Environment</th><th>Type</th><th class="number">Open for</th><th class="number">Retained pages</th></tr></thead>
            <tbody>
              {#each transactions as t, i (i)}
                <tr>
                  <td>{t.Environment}</td>
                  <td>{kinds[t.Kind]}{(t.Count ?? 1) > 1 ? `, ${many(t.Count!, "reader")}` : ""}</td>
                  <td class="number">{duration(t.Age)}</td>
                  <td class="number">{count(t.PagesHeld ?? 0)}</td>
                </tr>
              {:else}
                <tr><td colspan="4" class="soft">No open transactions. A long-running transaction keeps old pages in memory.</td></tr>
              {/each}
            </tbody>
          </table>
        </Sideways>
      </section>{/if}

    <section>
      <h2>Change feed consumers</h2>
      <Sideways card>
        <table class="plain" aria-label="Change feed consumers">
          <thead>
            <tr><th>Consumer</th><th class="number">Position</th><th class="number">Tombstones held back</th><th>Status</th></tr>
          </thead>
          <tbody>
            {#each consumers as c (c.Name)}
              <tr>
                <td>{c.Name}</td>
                <td class="number">{count(c.Position)}</td>
                <td class="number">{count(c.TombstonesHeldBack)}</td>
                <td>{c.Status}</td>
              </tr>
            {:else}
              <tr><td colspan="4" class="soft">No consumers. Tombstones are removed by the next cleanup.</td></tr>
            {/each}
          </tbody>
        </table>
      </Sideways>
    </section>
  {/if}
</div>

<style>
  .body {
    display: grid;
    gap: 24px;
    align-content: start;
    height: 100%;
  }
  .cards {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(300px, 100%), 1fr));
    gap: 14px;
  }
  section {
    display: grid;
    gap: 8px;
    min-width: 0;
  }
</style>
