<!-- The nodes, how they stand to each other, and where each database has its replicas. -->
<script lang="ts">
  import Check from "@lucide/svelte/icons/circle-check";
  import Plus from "@lucide/svelte/icons/plus";
  import Warning from "@lucide/svelte/icons/triangle-alert";

  import Confirm from "../../components/Confirm.svelte";
  import Problem from "../../components/Problem.svelte";
  import { del, get, isAborted, post } from "../../lib/api";
  import { ago, bytes, count, time } from "../../lib/format";
  import { done, problem } from "../../lib/notices.svelte";
  import { link } from "../../lib/router.svelte";
  import { may, session } from "../../lib/session.svelte";
  import { refreshDatabases } from "../../lib/state.svelte";
  import NewToken from "../access/NewToken.svelte";
  import { group, judge, lagging, lagText, listed, problemText, type Node, type Status } from "./cluster";
  import Drawing from "./Drawing.svelte";
  import NewNode from "./NewNode.svelte";

  const PAUSE_MS = 1000;
  const DRAWN_MAX = 7; // nodes; more lines than that say nothing

  let status = $state.raw<Status | null>(null);
  let failure = $state.raw<unknown>(null);
  let adding = $state(false);
  let removing = $state.raw<Node | null>(null);

  const nodes = $derived(status?.Nodes ?? []);
  const verdict = $derived(status && judge(status));
  const only = $derived(removing ? status!.Databases.filter((d) => group(d).join() === removing!.Tag).map((d) => d.Name) : []);

  $effect(() => {
    const end = new AbortController();
    let timer: ReturnType<typeof setTimeout>;
    async function look() {
      try {
        status = await get<Status>("admin/cluster/status", { signal: end.signal });
        failure = null;
      } catch (e) {
        if (isAborted(e)) return;
        failure = e; // what was seen last stays
      }
      if (!end.signal.aborted) timer = setTimeout(look, PAUSE_MS);
    }
    void look();
    return () => {
      end.abort();
      clearTimeout(timer);
    };
  });

  async function change(what: string, node: Node) {
    try {
      await post(`admin/cluster/${what}`, { query: { nodeTag: node.Tag } });
    } catch (e) {
      problem(e, `Couldn't ${what} node ${node.Tag}`);
    }
  }

  async function handOver() {
    try {
      await post("admin/cluster/reelect");
    } catch (e) {
      problem(e, "Couldn't hand over the leadership");
    }
  }

  async function remove() {
    const { Tag: tag } = removing!;
    const { Warnings = [] } = await del("admin/cluster/node", { query: { nodeTag: tag } });
    done(`Node ${tag} removed.`);
    for (const warning of Warnings) problem(warning);
    await refreshDatabases();
  }
</script>

{#snippet letter(tag: string)}
  {@const down = nodes.find((n) => n.Tag === tag)?.Responds === false}
  <b class="letter" class:down title={down ? `Node ${tag} does not respond` : `Node ${tag}`}>{tag}</b>
{/snippet}

{#if failure && !status}
  <Problem error={failure} />
{:else if status && verdict}
  <div class="view">
    <div class="bar">
      {#if may("cluster admin")}<button class="button main" onclick={() => (adding = true)}><Plus size={15} /> Add node</button>{/if}
      {#if may("cluster admin") && status.Leader === status.NodeTag && nodes.length > 1}
        <button class="button" onclick={handOver}>Hand over leadership</button>
      {/if}
      <span class="push soft">Seen from node {status.NodeTag}, term {count(status.Term)}</span>
    </div>
    <div class="body">
      {#if nodes.length === 1}
        <section class="verdict">
          <div>
            <h2>This server runs alone</h2>
            {#if session.me?.Secured}
              <p class="soft">
                Add two nodes, and the cluster survives the loss of any one. {may("cluster admin")
                  ? "“Add node” gives you the command to run on each new machine."
                  : "Ask a cluster administrator for a join token."}
              </p>
            {:else}
              <p class="soft">Add two nodes, and the cluster survives the loss of any one. On each new machine, run:</p>
              <pre>rookery serve --join {nodes[0]!.Url}</pre>
            {/if}
          </div>
        </section>
      {:else}
        <section class="verdict" role="status">
          <span class={verdict.kind}>
            {#if verdict.kind === "good"}<Check size={20} />{:else}<Warning size={20} />{/if}
          </span>
          <div>
            <h2>{verdict.title}</h2>
            <p class="soft">{verdict.text}</p>
          </div>
        </section>
      {/if}
      {#if nodes.length > 1}
        <div class="columns">
          {#if nodes.length <= DRAWN_MAX}<section class="card"><Drawing {status} /></section>{/if}
          <!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls) -->
          <section class="card events" tabindex="0" aria-label="Events">
            <h2>Events</h2>
            <ol>
              {#each status.Events.slice(0, 30) as e, i (i)}
                <li>
                  <time class="soft">{time(e.At)}</time><span class={{ Good: "good", Warning: "warn", Info: "" }[e.Severity]}>
                    {e.Text}
                  </span>
                </li>
              {:else}<li class="soft">None since node {status.NodeTag} started</li>{/each}
            </ol>
          </section>
        </div>
      {/if}
      <section class="card">
        <h2>Nodes</h2>
        <div class="scroll">
          <table class="plain">
            <thead>
              <tr>
                <th>Node</th><th>Role</th><th>State</th><th class="number">Databases</th><th class="number">CPU</th>
                <th class="number">Memory</th><th class="number">Requests/s</th><th class="number">Pending writes</th>
                <th><span class="hidden-text">Actions</span></th>
              </tr>
            </thead>
            <tbody>
              {#each nodes as n (n.Tag)}
                <tr>
                  <td class="name">
                    {@render letter(n.Tag)}
                    {#if n.Tag === status.NodeTag}{n.Url}{:else}<a href="{n.Url}/studio/#/cluster">{n.Url}</a>{/if}
                  </td>
                  <td>{n.Role}</td>
                  <td>
                    {#if n.Responds}<span class="tag {n.Problems.length ? 'warn' : 'good'}">
                        {n.Problems.length ? "Needs attention" : "Up"}
                      </span>
                    {:else}<span class="tag bad">No response</span>{/if}
                  </td>
                  <td class="number">{status.Databases.filter((d) => group(d).includes(n.Tag)).length}</td>
                  {#if n.Responds}
                    <td class="number">{n.Load.Cpu === null ? "–" : `${Math.round(100 * n.Load.Cpu)}%`}</td>
                    <td class="number">{bytes(n.Load.Memory)}</td>
                    <td class="number">{count(Math.round(n.Load.RequestsPerSecond))}</td>
                    <td class="number">{count(n.Load.PendingWrites)}</td>
                  {:else}<td class="number">–</td><td class="number">–</td><td class="number">–</td><td class="number">–</td>{/if}
                  <td class="actions">
                    {#if may("cluster admin")}{#if n.Role === "Watcher"}
                        <button class="button bare" aria-label="Promote node {n.Tag}" onclick={() => change("promote", n)}>
                          Promote
                        </button>
                      {:else if n.Role === "Member"}
                        <button class="button bare" aria-label="Demote node {n.Tag}" onclick={() => change("demote", n)}>Demote</button>
                      {/if}
                      {#if nodes.length > 1}
                        <button class="button bare danger" aria-label="Remove node {n.Tag}" onclick={() => (removing = n)}>Remove</button>
                      {/if}{/if}
                  </td>
                </tr>
                {#if !n.Responds || n.Problems.length > 0}
                  <tr class="details">
                    <td colspan="9">
                      {#if !n.Responds}
                        <div class="soft">{n.LastHeard ? `Last seen ${ago(n.LastHeard)}.` : "Never seen."} {n.Error ?? ""}</div>
                      {:else}
                        {#each n.Problems as p, i (i)}<div class="warn">{problemText(p)}</div>{/each}
                      {/if}
                    </td>
                  </tr>
                {/if}
              {/each}
            </tbody>
          </table>
        </div>
      </section>
      {#if status.Databases.length}
        <section class="card">
          <h2>Databases</h2>
          <div class="scroll">
            <table class="plain">
              <thead><tr><th>Database</th><th class="number">Documents</th><th>Replicas</th></tr></thead>
              <tbody>
                {#each status.Databases as d (d.Name)}
                  <tr>
                    <td>
                      {#if group(d).includes(status.NodeTag) && !d.Disabled}<a href={link("overview", {}, d.Name)}>{d.Name}</a>
                      {:else}{d.Name}{/if}
                    </td>
                    <td class="number">{d.Replicas.length ? count(Math.max(...d.Replicas.map((r) => r.Documents))) : "–"}</td>
                    <td>
                      {#each group(d) as tag (tag)}
                        {@const to = d.Links.filter((l) => l.To === tag)}
                        {@const late = lagging(to, nodes)}
                        <div class="replica" class:late={late.length > 0}>
                          {@render letter(tag)}
                          <div>
                            {#if d.Promotables.includes(tag)}<span class="tag warn">Catching up</span>{/if}
                            {#each late as l (l.From)}
                              <div>
                                {lagText(l)} <span class="soft">from {l.From}{l.Reason ? `: ${l.Reason}` : ""}</span>
                              </div>
                            {:else}
                              {#if d.Disabled}<span class="soft">Disabled</span>
                              {:else if !nodes.find((n) => n.Tag === tag)?.Responds}<span class="soft">Unavailable</span>
                              {:else if to.length > 0}<span class="soft">Up to date</span>{/if}
                            {/each}
                          </div>
                        </div>
                      {/each}
                    </td>
                  </tr>
                {/each}
              </tbody>
            </table>
          </div>
        </section>
      {/if}
    </div>
  </div>
{/if}

{#if adding && session.me?.Secured}
  <NewToken title="Add node" close={() => (adding = false)} />
{:else if adding}
  <NewNode close={() => (adding = false)} />
{/if}
{#if removing}
  <Confirm title="Remove node {removing.Tag}?" act="Remove node" word={removing.Tag} yes={remove} close={() => (removing = null)}>
    <p>
      {removing.Role} at {removing.Url}. It leaves the cluster and the groups of all databases. Its files stay on its disk.
    </p>
    {#if only.length}
      <p class="bad">
        {listed(only)}
        {only.length === 1 ? "has" : "have"} no replica elsewhere, and will no longer be available in the cluster.
      </p>
    {/if}
  </Confirm>
{/if}

<style>
  .verdict {
    display: flex;
    gap: 12px;
    padding-bottom: 14px;
  }
  .verdict h2 {
    margin: 0;
  }
  pre {
    margin: 8px 0 0;
  }
  .letter {
    display: inline-grid;
    place-items: center;
    min-width: 22px;
    height: 22px;
    margin: 2px 5px 2px 0;
    padding: 0 5px;
    border-radius: 5px;
    background: var(--chosen);
    font-size: var(--small);
  }
  .letter.down {
    background: var(--bad-back);
    color: var(--bad);
  }
  section.card {
    margin-bottom: 14px;
  }
  .columns {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 0 14px;
    align-items: start;
  }
  @media (min-width: 1200px) {
    .columns {
      grid-template-columns: minmax(0, 1fr) 290px;
    }
  }
  .scroll {
    overflow-x: auto;
  }
  .name {
    white-space: nowrap;
  }
  tr:has(+ .details) > td {
    border-bottom: 0;
  }
  .details > td {
    padding-top: 0;
  }
  .replica {
    display: inline-flex;
    margin-right: 18px;
    align-items: baseline;
  }
  .replica.late {
    display: flex;
  }
  .events {
    max-height: 254px; /* as high as the drawing beside it */
    overflow: auto;
  }
  .events ol {
    margin: 0;
    padding: 0;
    list-style: none;
  }
  .events li {
    padding: 6px 0;
  }
  .events time {
    display: block;
    font-size: var(--small);
  }
  .actions {
    text-align: right;
    white-space: nowrap;
  }
</style>
